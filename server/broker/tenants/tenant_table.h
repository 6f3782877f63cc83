#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/broker/tenants/rate_shares.h"
#include "server/broker/tenants/tenant_records.h"
#include "server/metadata/image/metadata_image.h"
#include "server/tenancy/tenant/tenant_set.h"
#include "wire/base/clock.h"

namespace muir::server {

using TenantNames = std::set<std::string, std::less<>>;

// The registered brokers that have a listener for tenants.
struct ServingBrokers {
  // A broker that is stopped or has left cannot report that it holds less than before.
  bool trusts_report_of(std::int32_t node_id) const { return running.empty() || running.contains(node_id); }
  bool operator==(const ServingBrokers&) const = default;

  std::int32_t self = -1;
  std::set<std::int32_t> running;  // With this one.  Empty until they are known.
  std::set<std::int32_t> stopped;
  std::set<std::int32_t> returned = {};  // Running, but stopped a moment ago.  Their reports may be from before that.
  bool stands_in = false;                // As in TenantLimits.
};

// The state that the records of __muir_tenants yield.  It depends only on the last record of each key and on their
// order, so compaction does not change it.  A record costs the same however many other tenants there are. Pure.  Owner:
// the TenantStore.
class TenantTable {
 public:
  struct Entry {
    // Records can arrive just after the last ones of a deleted tenant.  They do not bring it back.
    bool exists() const { return settings.contains("secret"); }
    bool is_deleted() const;
    std::size_t access_bytes() const;
    UsageFigures usage_of(std::int32_t node_id) const;
    // The values of the moment are those of the running brokers.
    UsageFigures total_usage() const;
    UsageFigures usage_on_all_clusters() const;  // Also has what is in the history of another cluster.

    std::string cluster_id;  // Also if the settings are not valid.
    ConfigMap settings;
    ConfigMap access_records;  // The values by the ids of their keys.
    MetadataImage access;
    std::map<std::int32_t, UsageFigures> usage;     // By node id.
    std::shared_ptr<const Tenant> tenant;           // As of the last take_set().  Null if the settings are not valid.
    std::shared_ptr<const ServingBrokers> brokers;  // Those of the table.
    std::set<std::int32_t> outdated;                // The brokers that have not reported since they stopped.
    RateDebt produce_debt;
    RateDebt fetch_debt;
    bool has_new_settings = true;
    bool has_new_security = true;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  // Ignores records that it does not understand.
  void apply(std::string_view key, std::optional<std::string_view> value);

  void set_brokers(ServingBrokers brokers);

  // Adds the reported rates since the last call to the debts, and adjusts the shares of cluster-wide rates.
  void follow_rates(Instant now, std::chrono::milliseconds usage_interval);

  // Returns the tenants, or null if they have not changed since the last call.  A tenant with invalid settings is
  // logged and left out, so that its clients are refused.
  std::shared_ptr<const TenantSet> take_set();

  // Returns the last set that take_set() has made; null before the first.
  const std::shared_ptr<const TenantSet>& last_set() const { return last_set_; }

  // Forgets all records.  The counters of tenants that come back continue.
  void clear();

  // Returns the tenants that have changed or called TenantUsage::note_change() since the last call.
  TenantNames take_active();
  // Returns the tenants whose deletion has begun or ended since the last call.
  std::vector<TenantSet::TenantPtr> take_deleted() { return std::exchange(deleted_, {}); }
  // Returns the entries that are to be removed: deleted tenants, and late records of former ones.
  const TenantNames& leaving() const { return leaving_; }

  // The tenants whose usage may have changed, and the last totals of those that have been removed.
  struct UsageNews {
    TenantNames names;
    std::map<std::string, UsageFigures> removed;  // By `NAME/CLUSTER_ID`.
  };
  UsageNews take_usage_news() { return std::exchange(usage_news_, {}); }

  // Returns what the brokers have noted about themselves and the cluster, by the ids of the keys.
  const ConfigMap& notes() const { return notes_; }
  const ServingBrokers& brokers() const { return *brokers_; }

  const Entries& entries() const { return entries_; }
  const Entry* find(std::string_view name) const;  // Null unless the tenant exists.
  const NodeNumbers& nodes() const { return *nodes_; }
  std::int32_t next_node_number() const { return node_ids_.empty() ? 1 : node_ids_.rbegin()->first + 1; }

  // Returns the records that remove everything under this name.  The secret goes last, so that the tenant exists until
  // all else is removed.
  TenantRecords removal_of(std::string_view name) const;

 private:
  // Used from every thread.
  struct ActiveNames {
    void add(const std::string& name);

    std::mutex mutex;
    TenantNames names;
  };

  void apply_node(std::string_view number, std::optional<std::string_view> node_id);
  TenantSet::TenantPtr build(const std::string& name, Entry& entry, const TenantSet::TenantPtr& before);
  void note_all_changed();

  Entries entries_;
  std::map<std::int32_t, std::int32_t> node_ids_;  // By number.
  std::shared_ptr<const NodeNumbers> nodes_ = std::make_shared<NodeNumbers>();
  std::shared_ptr<const TenantSet> last_set_;
  std::shared_ptr<ServingBrokers> brokers_ = std::make_shared<ServingBrokers>();
  std::shared_ptr<ActiveNames> active_ = std::make_shared<ActiveNames>();
  TenantNames changed_;  // Since the last take_set().
  TenantNames leaving_;
  TenantNames busy_;  // The tenants that have a debt, or whose reported rates would begin one.
  Instant rates_followed_at_{};
  UsageNews usage_news_;
  ConfigMap notes_;
  std::vector<TenantSet::TenantPtr> deleted_;
};

}  // namespace muir::server
