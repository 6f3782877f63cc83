#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "server/runtime/cpu_account.h"
#include "server/tenancy/quota/cpu_sampler.h"
#include "server/tenancy/quota/tenant_budget.h"

namespace muir::server {

// Counts what the connections of one tenant on one shard use.  The sums go to the tenant's TenantUsage at the end of
// each period of the TenantScheduler, so a request writes no memory that shards share.
// Owner: a TenantShare; used on its shard.
class TenantMeter {
 public:
  TenantMeter(std::shared_ptr<TenantBudget> budget, std::uint32_t seed) : budget_(std::move(budget)), sampler_(seed) {}

  const std::shared_ptr<TenantBudget>& budget() const { return budget_; }

  void count_request(std::size_t produced_bytes) {
    ++counts_.requests;
    counts_.produced_bytes += static_cast<std::int64_t>(produced_bytes);
  }
  void count_fetched(std::size_t bytes) { counts_.fetched_bytes += static_cast<std::int64_t>(bytes); }
  void count_read(std::size_t bytes) { counts_.read_bytes += static_cast<std::int64_t>(bytes); }
  void count_written(std::size_t bytes) { counts_.written_bytes += static_cast<std::int64_t>(bytes); }
  void count_mutations(std::int64_t count) { counts_.mutations += count; }

  // Returns the account for the next request.  Accounts live as long as the meter.
  CpuAccount* next_payer() {
    const CpuSampler::Choice choice = sampler_.next();
    if (choice == CpuSampler::Choice::skipped) return skipped_.get();
    return choice == CpuSampler::Choice::exact ? exact_.get() : samples_.get();
  }
  // Returns the account for a request that has to be measured.
  CpuAccount* exact_payer() const { return exact_.get(); }

  // Counts CPU time that was measured on another account, and takes it from the tenant's limit.
  void count_time(std::chrono::nanoseconds time, Instant now);

  // Does the same with the time on the meter's own accounts.  Jobs on pools are not part of it: each is measured, and
  // charged to the budget when it ends.
  void collect_time(Instant now);

  // Adds all counts to the tenant's usage.  Returns the CPU time since the last call.
  std::chrono::nanoseconds end_period(Instant now);

  // Returns the mean CPU time of the requests in the last period that had any.
  std::chrono::nanoseconds time_per_request() const { return time_per_request_; }

 private:
  struct Counts {
    std::int64_t requests = 0;
    std::int64_t produced_bytes = 0;
    std::int64_t fetched_bytes = 0;
    std::int64_t read_bytes = 0;
    std::int64_t written_bytes = 0;
    std::int64_t mutations = 0;
    std::chrono::nanoseconds time{0};
  };

  const std::shared_ptr<TenantBudget> budget_;
  Counts counts_;
  CpuSampler sampler_;
  const CpuAccountPtr exact_ = CpuAccount::create(CpuAccount::WakeUps::charged, budget_);
  const CpuAccountPtr samples_ = CpuAccount::create(CpuAccount::WakeUps::charged, budget_);
  const CpuAccountPtr skipped_ = CpuAccount::create_for_jobs(budget_);
  std::chrono::nanoseconds below_microsecond_{0};  // The rest that TenantUsage could not take yet.
  std::chrono::nanoseconds time_per_request_{0};
};

}  // namespace muir::server
