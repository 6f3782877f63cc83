#include "server/net/connection_quota.h"

#include <algorithm>

#include "wire/base/check.h"

namespace muir::server {
namespace {

std::int64_t to_ms(Instant now) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
}

}  // namespace

ConnectionQuota::Listener& ConnectionQuota::count_of(std::string_view listener) {
  const auto found = listeners_.find(listener);
  CHECK(found != listeners_.end());
  return found->second;
}

bool ConnectionQuota::forget_if_unused(std::string_view name) {
  const auto found = listeners_.find(name);
  if (found == listeners_.end() || !found->second.is_removed || found->second.size > 0) return false;
  listeners_.erase(found);
  return true;
}

ListenerLimits ConnectionQuota::limits_of(std::string_view listener) const {
  const auto found = limits_.of_listener.find(listener);
  return found == limits_.of_listener.end() ? ListenerLimits{} : found->second;
}

std::int32_t ConnectionQuota::limit_of_ip(std::string_view ip) const {
  const auto found = limits_.per_ip_overrides.find(ip);
  return found == limits_.per_ip_overrides.end() ? limits_.connections_per_ip_max : found->second;
}

std::int64_t ConnectionQuota::record(SampledRate& rate, std::int32_t rate_max, std::int64_t now_ms) const {
  rate.record(1, now_ms);
  return rate_max == 0 ? windows_.window_ms : std::min(throttle_time_ms(rate, rate_max, now_ms), windows_.window_ms);
}

std::chrono::milliseconds ConnectionQuota::rate_delay(std::string_view listener, Instant now) {
  const std::int64_t now_ms = to_ms(now);
  const std::int64_t of_broker = is_protected(listener) ? 0 : record(rate_, limits_.creation_rate_max, now_ms);
  const std::int64_t own = record(count_of(listener).rate, limits_of(listener).creation_rate_max, now_ms);
  return std::chrono::milliseconds(std::max(of_broker, own));
}

bool ConnectionQuota::has_room(std::string_view listener) const {
  const auto count = listeners_.find(listener);
  if (count != listeners_.end() && count->second.size >= limits_of(listener).connections_max) return false;
  return is_protected(listener) || size_ < limits_.connections_max;
}

std::int32_t ConnectionQuota::room_in(std::string_view listener) const {
  const auto count = listeners_.find(listener);
  return limits_of(listener).connections_max - (count == listeners_.end() ? 0 : count->second.size);
}

std::chrono::milliseconds ConnectionQuota::throttle_time(std::string_view ip, Instant now) {
  return std::chrono::milliseconds(rates_by_ip_.throttle_ms(ip, to_ms(now)));
}

bool ConnectionQuota::opened(std::string_view listener, std::string_view ip) {
  const auto found = by_ip_.find(ip);
  const std::int32_t present = found == by_ip_.end() ? 0 : found->second;
  if (present >= limit_of_ip(ip)) return false;
  ++by_ip_[std::string(ip)];
  ++count_of(listener).size;
  ++size_;
  return true;
}

void ConnectionQuota::closed(std::string_view listener, std::string_view ip) {
  const auto found = by_ip_.find(ip);
  CHECK(found != by_ip_.end());
  if (--found->second == 0) by_ip_.erase(found);
  --count_of(listener).size;
  --size_;
}

}  // namespace muir::server
