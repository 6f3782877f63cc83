#pragma once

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

// The state of one connection on a listener that has tenants.  Owner: its Session.  One request at a time uses it.
class TenantSession {
 public:
  static constexpr std::size_t kFetchSessionsMax = 16;
  static constexpr std::size_t kKeptNamesMax = 16;
  static constexpr std::size_t kKeptNameBytesMax = 249;

  TenantSession() = default;
  TenantSession(const TenantSession&) = delete;
  TenantSession& operator=(const TenantSession&) = delete;
  ~TenantSession();

  // Counts this connection for the tenant, once.  Returns false if the tenant has all that it may have.
  bool count_connection(const Tenant& of);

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
  bool is_own_user = false;              // The client has logged in with one of the tenant's SCRAM credentials.

 private:
  TopicIdCipher& create_topic_ids();

  std::shared_ptr<TenantUsage> counted_in_;
  std::optional<TopicIdCipher> topic_ids_;
  std::forward_list<std::string> kept_names_;
  std::vector<std::int32_t> fetch_sessions_;  // Oldest first.
};

}  // namespace muir::server
