#include "server/admin/http/login_watch.h"

#include <utility>
#include <vector>

#include <pthread.h>

namespace muir::server {

void WatchedLogin::depend_on(std::function<bool()> is_valid) {
  const std::lock_guard lock(mutex_);
  is_valid_ = std::move(is_valid);
}

std::shared_ptr<const void> WatchedLogin::on_end(std::function<void()> end) {
  const std::lock_guard lock(mutex_);
  if (has_ended_) end();
  const auto added = ends_.insert(ends_.end(), std::move(end));
  return {this, [this, added](const void*) {
            const std::lock_guard releasing(mutex_);
            ends_.erase(added);
          }};
}

void WatchedLogin::check() {
  std::unique_lock lock(mutex_);
  const std::function<bool()> is_valid = has_ended_ ? nullptr : is_valid_;
  lock.unlock();
  if (!is_valid || is_valid()) return;
  lock.lock();
  has_ended_ = true;
  for (const auto& end : ends_) end();
}

LoginWatch::~LoginWatch() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

std::shared_ptr<WatchedLogin> LoginWatch::begin() {
  auto login = std::make_shared<WatchedLogin>();
  const std::lock_guard lock(mutex_);
  if (entries_.empty()) changed_.notify_one();
  std::erase_if(entries_, [](const Entry& entry) { return entry.login.expired(); });
  entries_.push_back({login, std::chrono::steady_clock::now() + kUncheckedTime});
  return login;
}

void LoginWatch::run() {
  ::pthread_setname_np(::pthread_self(), "admin-logins");
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return is_stopping_ || !entries_.empty(); });
    if (changed_.wait_for(lock, kInterval, [this] { return is_stopping_; })) return;
    std::erase_if(entries_, [](const Entry& entry) { return entry.login.expired(); });
    std::vector<std::weak_ptr<WatchedLogin>> due;
    for (const Entry& entry : entries_)
      if (entry.checked_from <= std::chrono::steady_clock::now()) due.push_back(entry.login);
    lock.unlock();
    for (const auto& one : due)
      if (const auto login = one.lock()) login->check();
    lock.lock();
  }
}

}  // namespace muir::server
