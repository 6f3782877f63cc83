#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/broker/tenants/log_usage.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/broker/tenants/usage_reports.h"
#include "server/request/services.h"
#include "storage/log/files/append_queue.h"
#include "wire/base/task_group.h"

namespace muir::server {

// The background work of a broker for its tenants: it creates their topic, applies the tenants of its file, numbers new
// brokers, reports usage, and removes deleted tenants.  Every broker can do each of these, and none harms if two do it.
// The leader of the topic does what concerns the whole cluster; the others do it if it is still undone after a while.
// Owner: the broker.  All functions run on the first shard.
class TenantUpkeep {
 public:
  // `services` are those of a broker with tenants, and outlive this object.
  TenantUpkeep(Services& services, std::vector<TenantChange> configured);

  // Also starts the store and its history.  Called when the broker has joined the cluster.
  void start();

  // Returns when the tenants are loaded and those of the file are applied, or after `patience`.
  Task<void> until_ready(std::chrono::milliseconds patience);

  // Ends the rounds, and reports the usage while this broker may still lead the topic.
  Task<void> begin_stop();
  // Reports what the clients have used since, and ends all work.
  Task<void> stop();

 private:
  struct FirstSweep {
    Instant time;
    Offset end_of_old_secrets;
  };

  Task<void> run();
  Task<void> erase_old_secrets();
  Task<void> measure_while_stopping();
  Task<void> report_at_stop();
  Task<void> await_last_report();
  Task<void> create_topic();
  Task<void> apply_configured();
  Task<bool> apply_from_file(const TenantChange& file);
  Task<void> begin_round();
  Task<void> do_round();
  Task<std::int64_t> mark_of_next_sweeps();
  Task<UsageFigures> sweep(TenantSet::TenantPtr tenant, std::int64_t mark);
  bool is_waiting_for_stopped_brokers(const Tenant& tenant) const;
  Task<void> do_cluster_work();
  Task<void> remove_audit_files();
  Task<void> end_periods_of_grace();
  TenantRecords unnumbered_brokers() const;
  TenantRecords finished_deletions() const;
  std::vector<std::shared_ptr<const Tenant>> deleted_tenants() const;
  Task<void> measure_logs();
  Task<void> report_usage();
  const MetadataImagePtr& image() const;

  Services& services_;
  TenantStore& store_;
  const std::vector<TenantChange> configured_;
  const std::chrono::milliseconds usage_interval_;
  UsageReports usage_;
  Periodic pauses_;
  TaskGroup following_;
  TaskGroup working_;
  TaskGroup round_;
  storage::AppendQueue measurements_;
  LogUsage log_usage_{services_};
  std::map<std::string, FirstSweep> first_sweeps_;  // By deleted tenant.
  TenantFindings swept_;                            // The remains of each deleted tenant on this broker.
  TenantNames active_;                              // The tenants for the next report.
  Instant next_report_{};
  Instant next_check_of_grace_;
  Offset erased_end_{0};   // The files of this broker have no old secrets below this offset.
  int rounds_undone_ = 0;  // For how many rounds the leader has left work undone.
  bool is_ready_ = false;
  bool has_warned_ = false;
  bool has_reported_at_stop_ = false;
  bool has_clients_ = true;
};

}  // namespace muir::server
