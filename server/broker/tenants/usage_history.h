#pragma once

#include <chrono>
#include <string>

#include "server/broker/tenants/tenant_store.h"
#include "server/broker/tenants/usage_ledger.h"
#include "server/broker/tenants/usage_period.h"
#include "server/request/services.h"

namespace muir::server {

// Writes the readings of the tenants' usage to __muir_usage, and computes periods from it (ADR 137).
// Owner: the broker.  All functions run on the first shard.
class UsageHistory {
 public:
  static constexpr int kQueriesMax = 4;
  static constexpr std::chrono::seconds kQueryTimeMax{20};

  // `services` have the TenantStore, and outlive this object.
  UsageHistory(Services& services, const NodeDialer& dialer);

  // Takes the readings until stop().
  Task<void> run();
  void stop();

  // Takes the changes of the tenants' table.  The first call comes before the first report of this process.
  void observe();

  // Returns whether a deleted tenant can be removed without a loss of usage.
  bool has_stored(const std::string& name, const TenantTable::Entry& entry) const {
    return ledger_.has_stored(name, entry);
  }

  // Stores what has happened since the last round, if no other broker runs that knows it.
  Task<void> store_before_stop();

  // Returns what kUsageInPeriod describes.  Fails with REQUEST_TIMED_OUT and the reason.  The queries of
  // tenants wait for each other, and those of one tenant take at most a tenth of the time.
  Task<CallResult<ConfigMap>> query(UsagePeriod period, bool is_for_tenant = false);

 private:
  UsageLedger::Now now() const { return {services_.clock.now(), services_.clock.wall_ms()}; }
  Task<CallResult<>> keep_up();
  Task<CallResult<>> take_due_round();
  Task<CallResult<>> store(UsageLedger::Round round);
  std::string problem_of_clock() const;
  Task<CallResult<ConfigMap>> query_in_turn(UsagePeriod period);
  Task<CallResult<ConfigMap>> add_up(UsagePeriod wanted);
  Task<CallResult<bool>> read_from(Offset first, UsagePeriod& period, Instant deadline);

  Services& services_;
  TenantStore& store_;
  const NamedPartition partition_{std::string(kUsageTopic)};
  const std::int64_t resolution_ms_;
  UsageLedger ledger_;
  InternalClient client_;
  Periodic pauses_;
  int passes_with_round_due_ = 0;
  int queries_ = 0;
  bool has_query_of_tenant_ = false;
  std::map<std::string, Instant> next_queries_;  // By tenant.
};

}  // namespace muir::server
