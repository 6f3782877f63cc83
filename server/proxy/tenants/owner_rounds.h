#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/proxy/tenant_gate.h"
#include "server/proxy/tenants/owner_topic.h"
#include "server/proxy/tenants/upstream_inventory.h"
#include "wire/base/clock.h"

namespace muir::server {

struct GatedTenant {
  WantedTenant wanted;
  std::shared_ptr<TenantGate> gate;
};

// Compares the tenants of a proxy's file with the owners that one upstream cluster has recorded.  It opens and closes
// their gates, removes the data of deleted ones, and reports troubles.  Its calls block.  Owner: a TenantKeeper.
class OwnerRounds {
 public:
  static constexpr std::chrono::milliseconds kInterval{1000};

  // `cluster_name` is for the operator.
  OwnerRounds(std::string topic, std::string cluster_name)
      : topic_(std::move(topic)), cluster_name_(std::move(cluster_name)) {}
  OwnerRounds(const OwnerRounds&) = delete;
  ~OwnerRounds();

  // A deletion continues although its tenant is missing here.
  void set_tenants(std::vector<GatedTenant> tenants);

  // Returns the pause before the next round.
  operations::OperationResult<std::chrono::milliseconds> run(operations::ClusterConnection& cluster);

  // Reports a failure of run() or of the connection.  An empty text ends it.
  void report_failure(const std::string& why);

 private:
  struct Known : GatedTenant {
    bool is_in_file = true;
    bool has_recorded_acls = false;  // Once for each change, because the files of two proxies can differ.
    std::optional<Instant> deleting_since = {};
    std::string progress = {};
  };
  struct Plan {
    std::vector<NameOwner> records;
    std::set<std::string> to_inspect;
  };

  const NameOwner* owner_of(const std::string& name) const;
  Plan decide_all();
  void follow(Known& tenant, const OwnerDecision& decision, Plan& plan);
  operations::OperationResult<> inspect(operations::ClusterConnection& cluster, Plan& plan);
  bool remove_data(operations::ClusterConnection& cluster, Known& tenant, const UpstreamInventory& inventory,
                   Instant taken_at);
  void report(const std::string& subject, const std::string& problem);
  void report_abandoned_deletions();
  std::string subject_of(std::string_view name, bool is_deleted) const;

  OwnerTopic topic_;
  const std::string cluster_name_;
  std::map<std::string, Known> tenants_;         // By cluster id: a deleted tenant and the next one have the same name.
  std::map<std::string, Instant> abandoned_;     // The names whose deletion this proxy does not carry out.
  std::map<std::string, NameOwner> unrecorded_;  // Tenants that were served before the topic had their names.
  std::map<std::string, std::string> problems_;  // By subject.
  std::optional<std::uint64_t> settled_at_;      // OwnerTopic::changes() at the last round without work.
  std::uint64_t changes_seen_ = 0;
  Instant last_success_ = system_clock().now();
  Instant last_change_{};
  Instant next_inspection_{};
};

}  // namespace muir::server
