#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <forward_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/topic_id_cipher.h"

namespace muir::server {

struct TenantLoginRates;

// What the connections of a listener that has tenants share.  Used from every shard.
struct TenantListener {
  std::shared_ptr<TenantLoginRates> logins;  // The same for all listeners.
  // How many more connections can be opened; may be negative.
  std::atomic<std::int32_t> free_in_process{0};
  std::atomic<std::int32_t> free_in_listener{0};
};

// The state of one connection on a listener that has tenants.  Owner: its Session.  One request at a time uses it.
class TenantSession {
 public:
  static constexpr std::size_t kFetchSessionsMax = 16;
  static constexpr std::size_t kKeptNamesMax = 16;
  static constexpr std::size_t kKeptNameBytesMax = 249;
  // A tenant without max.connections gets four fifths of the connections that the others have left.
  static constexpr std::int64_t kConnectionsPerFreeOne = 4;

  TenantSession() = default;
  TenantSession(const TenantSession&) = delete;
  TenantSession& operator=(const TenantSession&) = delete;
  ~TenantSession();

  // Counts this connection for the tenant, once.  Returns false if the tenant has all that it may have.
  bool count_connection(const Tenant& of, bool owns_listener);

  // The tenant must be known.
  TopicIdCipher& topic_ids() { return topic_ids_ ? *topic_ids_ : create_topic_ids(); }

  // Returns `name` with the tenant's prefix, as a view that lives as long as this object.  Returns an empty text if
  // there is no room for it.  A producer names the same few topics in each request, and this saves their allocation.
  std::string_view keep_with_prefix(std::string_view name);

  // A connection may only continue the fetch sessions that were opened on it, the last kFetchSessionsMax of them.
  void add_fetch_session(std::int32_t id);
  bool has_fetch_session(std::int32_t id) const;

  std::shared_ptr<const Tenant> tenant;  // Null until the address or the principal has chosen one.
  std::uint64_t version = 0;             // The version of the TenantSet in which it was last looked up.
  bool is_by_address = false;            // The listener or the SNI name has chosen it before the login.
  bool is_own_user = false;              // A SCRAM credential, a CA or the issuer of the tenant has proved the user.
  bool was_active = false;               // The tenant has admitted the client while it was not suspended.

  // What has verified the client, as authorities_id_of() and issuer_id_of() return it.  Empty: the listener's settings.
  std::string authorities_id;
  std::optional<std::string> issuer_id;  // Absent unless the mechanism is OAUTHBEARER.

  std::shared_ptr<const TenantListener> listener;  // Null if the session is not one of a NetServer.
  bool is_attempt_counted = false;                 // The login in progress has passed the rate limit of its IP address.
  std::chrono::nanoseconds login_time{0};          // The CPU time of the login in progress.

  // The real listener and peer of a connection that the console of a broker has delegated to a user of `tenant`.
  struct Origin {
    std::string listener_name;
    std::string host;
  };
  std::unique_ptr<const Origin> delegated_from;  // Null for other connections.

 private:
  std::int64_t default_connections_max(bool owns_listener) const;
  TopicIdCipher& create_topic_ids();

  std::shared_ptr<TenantUsage> counted_in_;
  std::optional<TopicIdCipher> topic_ids_;
  std::forward_list<std::string> kept_names_;
  std::vector<std::int32_t> fetch_sessions_;  // Oldest first.
};

}  // namespace muir::server
