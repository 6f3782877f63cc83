#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/acl/principal.h"
#include "server/config/files/config_error.h"

namespace muir::server {

struct BrokerConfig;
struct TenantSecurity;
class TopicPolicy;

enum class TenantState : std::uint8_t {
  active,
  suspended,  // Its clients can only describe; its data stays.
  deleting,   // Its clients are refused, and the brokers remove its data.
};

// A rate limit for all brokers together.
struct ClusterRate {
  std::optional<std::int64_t> limit;
  double own_share = 1;  // The part of it that this broker may use now, above 0.

  bool operator==(const ClusterRate&) const = default;
};

// The limits of a tenant.  One without a value does not apply, or has a default that follows from the others.
struct TenantLimits {
  std::optional<std::int64_t> topics;        // In the whole cluster.
  std::optional<std::int64_t> partitions;    // In the whole cluster.
  std::optional<std::int64_t> stored_bytes;  // All replicas on all brokers together.
  std::optional<std::int64_t> remote_bytes;  // In the tiered store.  The default is stored_bytes.
  std::optional<std::int64_t> connections;   // On each broker or proxy, like the following ones.
  std::optional<std::int64_t> produce_bytes_per_second;
  std::optional<std::int64_t> fetch_bytes_per_second;
  std::optional<std::int64_t> cpu_percent;           // 100 is one thread.
  std::optional<std::int64_t> mutations_per_second;  // Topics created, extended and deleted.
  std::optional<std::int64_t> changes_per_second;    // Of settings, ACLs, users and quotas.
  std::optional<std::int64_t> logins_per_second;
  std::optional<std::int64_t> small_uploads_per_hour;
  std::optional<std::int64_t> state_bytes;
  std::int64_t weight = 1;  // Its share, relative to the others, when the machine is full.

  ClusterRate cluster_produce;  // Bytes per second.
  ClusterRate cluster_fetch;

  bool stands_in = false;  // This broker may have the load of another one, which is stopped or was a short time ago.

  // Returns what a limit for each broker allows now.
  std::optional<std::int64_t> on_this_broker(std::optional<std::int64_t> limit) const {
    return limit && stands_in && *limit <= INT64_MAX / 2 ? 2 * *limit : limit;
  }
  std::optional<std::int64_t> remote_bytes_max() const { return remote_bytes ? remote_bytes : stored_bytes; }
  bool operator==(const TenantLimits&) const = default;
};

// The settings of one tenant, parsed and checked.  docs/features/tenants.md explains each key.
struct TenantSettings {
  static constexpr std::size_t kNameBytesMax = 40;
  static constexpr std::string_view kNodeInHost = "{node}";

  // Fails with a message that names the key, the value and what is allowed.
  static ConfigResult<TenantSettings> parse(std::string_view name, const ConfigMap& keys);

  bool enforces_acls() const { return acls_enable.value_or(!super_users.empty()); }
  // Returns whether every client has full access although no setting says so.  A tenant that has enforced its ACLs must
  // not get into this state.
  bool is_open_by_default() const { return !acls_enable && super_users.empty(); }

  std::string name;
  TenantState state = TenantState::active;
  std::optional<std::int64_t> delete_at_ms;  // Ends the period of grace of a suspended tenant.
  std::string secret;  // The cluster id and the key for topic ids are derived from it.  Never logged.
  bool is_encrypted = false;

  std::vector<std::string> listeners;     // Upper case.  Every client of these belongs to the tenant.
  std::vector<std::string> server_names;  // Lower case.
  std::string advertised_host;            // Lower case, with kNodeInHost for the node id.  Empty: the listener's.
  std::vector<auth::Principal> principals;
  bool shows_racks = false;
  std::shared_ptr<const TenantSecurity> security;  // Null if it has none of these keys.

  std::vector<auth::Principal> super_users;
  std::optional<bool> acls_enable;
  bool allow_everyone_if_no_acl_found = false;

  std::optional<std::int64_t> num_partitions;
  std::optional<std::int64_t> default_replication_factor;
  bool auto_create_topics_enable = true;            // Can only turn off what the broker allows.
  ConfigMap topic_defaults;                         // Stored with each new topic that does not set the key itself.
  std::shared_ptr<const TopicPolicy> topic_policy;  // Null if it has no rules.

  TenantLimits limits;
};

inline constexpr std::string_view kAclsWouldEnd =
    "Without super.users, the ACLs of the tenant would no longer be enforced. Keep super.users, or set "
    "acls.enable=true to enforce the ACLs without a super user, or acls.enable=false to give every client full access";

// Checks that a tenant can have a setting with this key.
ConfigResult<> check_tenant_key(const std::string& key);

// Checks that a name has only lower-case letters, digits and dashes, and begins with a letter.
ConfigResult<> check_tenant_name(std::string_view name);

// Returns the beginning of all stored names of a tenant: `acme__`, or `acme_aes_` if its records are encrypted.  No
// prefix begins with another one, because the name of a tenant has no underscore.
std::string tenant_prefix(std::string_view name, bool is_encrypted);

// Returns the tenant of a stored name that has the prefix of an encrypted tenant, or else an empty text.
std::string_view encrypted_tenant_of(std::string_view stored);

// Returns a host name with `node` in the place of TenantSettings::kNodeInHost, if the pattern has that.
std::string host_of_node(std::string pattern, std::int32_t node);

// Returns the listeners that have tenants, in upper case.
std::vector<std::string> tenant_listeners(const BrokerConfig& broker);

// Returns the keys `muir.tenant.NAME.KEY` of a configuration file, by tenant and without that beginning.
std::map<std::string, ConfigMap, std::less<>> tenant_keys_in(const ConfigMap& file);

}  // namespace muir::server
