#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/broker/tenants/tenant_table.h"
#include "server/config/broker_config.h"

namespace muir::server {

// A change of one tenant that the operator wants.
struct TenantChange {
  enum class Kind : std::uint8_t {
    create,    // Fails if the tenant exists.
    alter,     // Fails if it does not exist.
    configure  // Creates or alters it.
  };

  Kind kind = Kind::alter;
  std::string name;
  std::map<std::string, std::optional<std::string>, std::less<>> settings;  // Without a value: back to the default.
  std::vector<OwnedBytes> credentials;                                      // UserScramCredentialRecord frames.
  bool replaces_settings = false;  // Removes the other settings, except for the secret, `state` and `encryption`.
  bool adds_recommended = false;
  bool is_copied = false;  // Another cluster has decided it, so only what depends on this one is checked.
  std::optional<std::int64_t> if_delete_at_ms;  // Nothing changes unless the tenant still has this value.
};

// Checks a change and returns its records, which are none if it changes nothing.  `new_secret` is for a new tenant.
// Pure.
ConfigResult<TenantRecords> decide_tenant_change(const TenantChange& change, const TenantTable& table,
                                                 const MetadataImage& cluster, const BrokerConfig& broker,
                                                 const std::string& new_secret);

// Checks `muir.tenants.listeners` and the keys `muir.tenant.NAME.*` of a broker's file.  Returns the changes that these
// keys ask for.
ConfigResult<std::vector<TenantChange>> configured_tenants(const BrokerConfig& broker);

// Returns why the clients of a tenant cannot work, for the operator, or an empty text.
std::string problem_of(const std::string& name, const TenantTable::Entry& entry, const MetadataImage& cluster);

// A description has this in the place of a private key.
inline constexpr std::string_view kHiddenSetting = "[hidden]";

// Returns what `muir tenant describe` shows of a tenant: its settings without the secret, and its usage.
ConfigMap describe_tenant(const std::string& name, const TenantTable::Entry& entry, const MetadataImage& cluster);

// Adds the records that turn `before` into `after`.  Both have the values of one kind of TenantKey, by id.
void add_differences(std::string_view tenant, std::string_view kind, const ConfigMap& before, const ConfigMap& after,
                     TenantRecords& records);

}  // namespace muir::server
