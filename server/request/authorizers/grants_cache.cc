#include "server/request/authorizers/grants_cache.h"

namespace muir::server {

GrantsCache::Versioned GrantsCache::find(const std::string& user, const TokenPtr& token, bool of_this_login) {
  const std::lock_guard lock(mutex_);
  const auto found = users_.find(user);
  if (found == users_.end()) return {};
  User& entry = found->second;
  entry.last_use = clock_.now();
  if (token->expires_at_ms > entry.token->expires_at_ms) entry.token = token;
  return of_this_login && !entry.logins.contains(token) ? Versioned() : entry.current;
}

GrantsCache::Versioned GrantsCache::put(const std::string& user, const TokenPtr& token, KeycloakGrants grants) {
  constexpr std::size_t kBytesPerUser = 512;
  const std::size_t bytes = kBytesPerUser + 2 * user.size() + token->text.size() + grants.memory_bytes();
  const std::lock_guard lock(mutex_);
  Versioned next{std::make_shared<const KeycloakGrants>(std::move(grants)), ++last_version_};
  if (!users_.contains(user)) {
    if (bytes_ + bytes > limits_.bytes_max) return next;
    users_[user].last_use = clock_.now();
    schedule(user);
  }
  User& entry = users_.at(user);
  if (entry.current.grants == nullptr) entry.token = token;  // Keycloak may have rejected the earlier one.
  if (bytes_ - entry.bytes + bytes > limits_.bytes_max) {
    entry.current = {};
    return next;
  }
  bytes_ = bytes_ - std::exchange(entry.bytes, bytes) + bytes;
  std::erase_if(entry.logins, [](const auto& login) { return login.expired(); });
  entry.logins.insert(token);
  if (entry.current.grants == nullptr || *entry.current.grants != *next.grants) entry.current = std::move(next);
  return entry.current;
}

void GrantsCache::remove_grants(const std::string& user) {
  const std::lock_guard lock(mutex_);
  if (const auto found = users_.find(user); found != users_.end()) found->second.current = {};
}

std::optional<GrantsCache::Due> GrantsCache::begin_refresh(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (scheduled_.wait(lock, stop, [this] { return !schedule_.empty(); }) && !stop.stop_requested()) {
    if (const auto rest = schedule_.front().first - clock_.now(); rest > Instant::duration::zero()) {
      scheduled_.wait_for(lock, stop, rest, [] { return false; });
      continue;
    }
    const auto found = users_.find(schedule_.front().second);
    schedule_.pop_front();
    const User& entry = found->second;
    if (entry.current.grants != nullptr && clock_.now() - entry.last_use < limits_.idle_time_max &&
        entry.token->expires_at_ms > clock_.wall_ms())
      return Due{found->first, entry.token};
    bytes_ -= entry.bytes;
    users_.erase(found);
  }
  return std::nullopt;
}

void GrantsCache::end_refresh(const std::string& user) {
  const std::lock_guard lock(mutex_);
  schedule(user);
}

void GrantsCache::schedule(const std::string& user) {
  schedule_.emplace_back(clock_.now() + limits_.period, user);
  if (schedule_.size() == 1) scheduled_.notify_all();
}

}  // namespace muir::server
