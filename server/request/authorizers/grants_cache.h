#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>

#include "auth/sasl/access_token.h"
#include "server/request/authorizers/keycloak_grants.h"
#include "wire/base/clock.h"

namespace muir::server {

// The grants of the users that have sent a request recently, and the order in which they are refreshed.  May be used on
// any thread.
class GrantsCache {
 public:
  using TokenPtr = std::shared_ptr<const auth::AccessToken>;  // Each login has its own object.

  struct Limits {
    Instant::duration period;
    Instant::duration idle_time_max;
    std::size_t bytes_max = 256 << 20;  // Grants that do not fit are not kept.
  };
  struct Versioned {
    std::shared_ptr<const KeycloakGrants> grants;  // Null if there are none.
    std::uint64_t version = 0;
  };
  struct Due {
    std::string user;
    TokenPtr token;  // The user's token that expires last.
  };

  GrantsCache(Limits limits, const Clock& clock) : limits_(limits), clock_(clock) {}

  // With `of_this_login`, finds nothing before a put() with the same token object.
  Versioned find(const std::string& user, const TokenPtr& token, bool of_this_login);
  Versioned put(const std::string& user, const TokenPtr& token, KeycloakGrants grants);
  void remove_grants(const std::string& user);

  // Blocks until the period of a user has ended, and removes those that are idle or whose tokens have expired.  Returns
  // nothing after a stop request.  The user is not due again before end_refresh().
  std::optional<Due> begin_refresh(const std::stop_token& stop);
  void end_refresh(const std::string& user);

 private:
  struct User {
    Versioned current;
    TokenPtr token;
    std::set<std::weak_ptr<const auth::AccessToken>, std::owner_less<>> logins;
    Instant last_use{};
    std::size_t bytes = 0;
  };

  void schedule(const std::string& user);

  const Limits limits_;
  const Clock& clock_;
  std::mutex mutex_;
  std::condition_variable_any scheduled_;
  std::map<std::string, User> users_;
  std::deque<std::pair<Instant, std::string>> schedule_;  // Each user once, unless it is being refreshed.
  std::size_t bytes_ = 0;
  std::uint64_t last_version_ = 0;
};

}  // namespace muir::server
