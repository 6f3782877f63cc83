#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/broker/tenants/tenant_records.h"
#include "server/metadata/metadata_image.h"
#include "server/tenancy/tenant/tenant_set.h"

namespace muir::server {

// The state that the records of __muir_tenants yield.  It depends only on the last record of each key, so compaction
// does not change it.
// Pure.  Owner: the TenantStore.
class TenantTable {
 public:
  struct Entry {
    // Records can arrive just after the last ones of a deleted tenant.  They do not bring it back.
    bool exists() const { return settings.contains("secret"); }
    bool is_deleted() const;
    UsageFigures total_usage() const;

    ConfigMap settings;
    ConfigMap access_records;  // The values by the ids of their keys.
    MetadataImage access;
    std::map<std::int32_t, UsageFigures> usage;  // By node id.
    std::shared_ptr<const Tenant> tenant;        // As of the last take_set().  Null if the settings are not valid.
    bool is_changed = true;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  // Ignores records that it does not understand.
  void apply(std::string_view key, std::optional<std::string_view> value);

  // Returns the tenants, or null if they have not changed since the last call.  A tenant with invalid settings is
  // logged and left out, so that its clients are refused.
  std::shared_ptr<const TenantSet> take_set();

  // Returns the last set that take_set() has made; null before the first.
  const std::shared_ptr<const TenantSet>& last_set() const { return last_set_; }

  // Forgets all records.  The counters of tenants that come back continue.
  void clear();

  const Entries& entries() const { return entries_; }
  const Entry* find(std::string_view name) const;  // Null unless the tenant exists.
  const NodeNumbers& nodes() const { return *nodes_; }
  std::int32_t next_node_number() const { return node_ids_.empty() ? 1 : node_ids_.rbegin()->first + 1; }

  // Returns the records that remove everything under this name.  The secret goes last, so that the tenant exists until
  // all else is removed.
  TenantRecords removal_of(std::string_view name) const;

 private:
  void apply_node(std::string_view number, std::optional<std::string_view> node_id);
  void rebuild(const std::string& name, Entry& entry);

  Entries entries_;
  std::map<std::int32_t, std::int32_t> node_ids_;  // By number.
  std::shared_ptr<const NodeNumbers> nodes_ = std::make_shared<NodeNumbers>();
  std::shared_ptr<const TenantSet> last_set_;
  bool is_changed_ = true;
};

}  // namespace muir::server
