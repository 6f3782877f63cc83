#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <utility>

#include "auth/acl/authorizer.h"
#include "server/runtime/service_groups.h"

namespace muir::server {

// Takes the place of Services::authorizer in a process that can reload its super users.  One thread at a time sets it,
// and every thread reads it without a lock.  It keeps the earlier versions, because a request may still use one.
class CurrentAuthorizer {
 public:
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::current_authorizer;

  struct Version {
    auth::Authorizer authorizer;
    std::uint64_t number = 0;
  };

  explicit CurrentAuthorizer(auth::Authorizer first) { set(std::move(first)); }

  const Version& get() const { return *current_.load(std::memory_order_acquire); }
  void set(auth::Authorizer next) { current_ = &versions_.emplace_back(Version{std::move(next), versions_.size()}); }

 private:
  std::deque<Version> versions_;
  std::atomic<const Version*> current_{nullptr};
};

}  // namespace muir::server
