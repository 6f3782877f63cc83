#include "server/tenancy/quota/tenant_meter.h"

#include <utility>

namespace muir::server {

void TenantMeter::count_time(std::chrono::nanoseconds time, Instant now) {
  counts_.time += time;
  budget_->cpu.reserve(static_cast<double>(time.count()), now);
}

void TenantMeter::collect_time(Instant now) { count_time(exact_->take() + CpuSampler::kOneIn * samples_->take(), now); }

std::chrono::nanoseconds TenantMeter::end_period(Instant now) {
  collect_time(now);
  sampler_.begin_period();
  const Counts counts = std::exchange(counts_, {});
  if (counts.requests > 0) time_per_request_ = (counts.time + exact_->take_jobs()) / counts.requests;
  below_microsecond_ += counts.time;
  const auto whole = std::chrono::floor<std::chrono::microseconds>(below_microsecond_);
  below_microsecond_ -= whole;
  TenantUsage& usage = *budget_->usage;
  usage.requests += counts.requests;
  usage.produced_bytes += counts.produced_bytes;
  usage.fetched_bytes += counts.fetched_bytes;
  usage.read_bytes += counts.read_bytes;
  usage.written_bytes += counts.written_bytes;
  usage.mutations += counts.mutations;
  usage.cpu_microseconds += whole.count();
  usage.note_change();
  return counts.time;
}

}  // namespace muir::server
