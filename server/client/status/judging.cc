#include "server/client/status/judging.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace muir::server::operations {
namespace {

using enum Judgement::Level;

constexpr double kNearlyFull = 0.85;
// Markers and aborted records leave a small lag that no consumer commits.
constexpr std::int64_t kHarmlessOffsetsMax = 100;

bool is_nearly_full(std::int64_t used, std::int64_t total) {
  return static_cast<double>(used) > kNearlyFull * static_cast<double>(total);
}

Judgement judge_missing_replicas(const PartitionFacts& partition, const std::vector<std::int32_t>& missing) {
  const std::int64_t in_sync = std::ssize(partition.replicas) - std::ssize(missing);
  const std::int64_t needed = std::min<std::int64_t>(partition.isr_min.value_or(0), std::ssize(partition.replicas));
  if (in_sync < needed) {
    return {std::string(kBelowMinimumState), error,
            fmt::format("Writes with acks=all are rejected: {} of {} required replicas are in sync.", in_sync, needed)};
  }
  const auto is_added = [&](std::int32_t id) { return std::ranges::count(*partition.adding, id) > 0; };
  if (partition.adding && std::ranges::all_of(missing, is_added))
    return {std::string(kMovingState), info, fmt::format("It is being copied to broker {}.", fmt::join(missing, ", "))};
  const std::string reason = fmt::format("Not in sync: broker {}.{}", fmt::join(missing, ", "),
                                         partition.isr_min ? "" : " It is not known whether writes are accepted.");
  if (!partition.adding) return {"not in sync", unknown, reason + " It is not known whether this is a planned move."};
  return {std::string(kUnderReplicatedState), warning, reason};
}

}  // namespace

Judgement judge_broker(const BrokerFacts& broker) {
  const auto has = [&broker](std::string_view kind) { return std::ranges::count(broker.troubles, kind) > 0; };
  if (broker.is_fenced) return {"down", error, "The controller has fenced it."};
  if (!broker.responds && broker.lacks_controller) return {"down", error, "It does not respond."};
  if (!broker.responds) return {"unreachable", unknown, "It does not respond to this client, and is not fenced yet."};
  if (has("log-dir")) return {"disk failed", error, "A log directory is offline."};
  if (has("full-disk")) return {"disk full", error, "Records are rejected for lack of space."};
  if (!broker.troubles.empty()) {
    const std::set kinds(broker.troubles.begin(), broker.troubles.end());
    return {"in trouble", warning, fmt::format("Troubles: {}.", fmt::join(kinds, ", "))};
  }
  if (!broker.knows_troubles) return {"responds", unknown, "This user may not see its troubles."};
  return {"running"};
}

Judgement judge_disk(const DiskFacts& disk) {
  if (disk.has_failed) return {"offline", error, "Its replicas can be neither read nor written."};
  if (disk.usable_bytes == 0) return {"full", error, "Records are rejected."};
  if (disk.usable_bytes > 0 && is_nearly_full(disk.total_bytes - disk.usable_bytes, disk.total_bytes))
    return {"nearly full", warning};
  if (disk.is_cordoned) return {"cordoned", info, "It gets no new replicas."};
  return {"online"};
}

Judgement judge_partition(const PartitionFacts& partition, const std::set<std::int32_t>& silent_brokers) {
  if (partition.leader < 0) return {std::string(kOfflineState), error, "It has no leader."};
  const auto is_silent = [&](std::int32_t id) { return silent_brokers.contains(id); };
  if (partition.may_be_outdated && is_silent(partition.leader))
    return {std::string(kOfflineState), error, "Its leader does not respond, and no controller elects another."};
  if (partition.may_be_outdated && std::ranges::any_of(partition.isr, is_silent)) {
    return {std::string(kBelowMinimumState), error,
            "Writes with acks=all wait for a replica that does not respond, and no controller removes it."};
  }
  Judgement judgement{"in sync"};
  std::vector<std::int32_t> missing = partition.replicas;
  std::erase_if(missing, [&](std::int32_t id) { return std::ranges::count(partition.isr, id) > 0; });
  if (!missing.empty()) judgement = judge_missing_replicas(partition, missing);
  if (partition.may_be_outdated)
    judgement.worsen({"unknown", unknown, "No active controller responds, so its state may be outdated."});
  if (std::ranges::any_of(partition.isr, is_silent))
    judgement.worsen({"unknown", unknown, "One of its brokers does not respond to this client."});
  return judgement;
}

Judgement judge_reading(const ReadingFacts& reading) {
  if (!reading.lag.is_exact()) return {"unknown", unknown, reading.lag.reason()};
  if (reading.lag.value() == 0) return {"up to date"};
  if (!reading.has_members) return {"stopped", info, "The group has unread offsets, and no members."};
  if (!reading.old_offsets.is_exact()) return {"unknown", unknown, reading.old_offsets.reason()};
  if (reading.old_offsets.value() == 0) return {"reading"};
  const std::string unread =
      fmt::format("{} unread offsets are older than {} minutes.", reading.old_offsets.value(), kBehindSeconds / 60);
  if (!reading.has_commit) return {"no commit", unknown, unread + " The consumer is stuck, or has begun at the end."};
  if (reading.old_offsets.value() > kHarmlessOffsetsMax) return {"behind", warning, unread};
  return {"waiting", info, unread + " They may be markers of transactions, or aborted records."};
}

Judgement judge_group(std::string_view state, bool has_members, const Judgement& worst) {
  Judgement judgement = worst;
  if (state == "NotReady") judgement.worsen({"not ready", warning, "Its topics are missing, or do not fit."});
  if (!has_members) judgement.worsen({"idle", info, "The group has no members."});
  if (state != "Stable") judgement.worsen({"rebalancing", info});
  return judgement;
}

Judgement judge_use(std::int64_t used, std::int64_t limit, bool stops_writes) {
  if (used >= limit) return {"reached", stops_writes ? error : info};
  return is_nearly_full(used, limit) ? Judgement{"nearly reached", stops_writes ? warning : info}
                                     : Judgement{"within limit"};
}

Judgement judge_tenant(const TenantFacts& tenant) {
  if (tenant.state == "deleted") return {"being deleted", warning};
  if (!tenant.deletion_time.empty()) {
    return {"to be deleted", warning,
            fmt::format("It is suspended, and will be deleted with all its data at {}. Resuming it cancels that.",
                        tenant.deletion_time)};
  }
  if (tenant.state == "suspended") return {"suspended", warning, "Its clients are rejected."};
  if (!tenant.problem.empty()) return {tenant.is_full ? "full" : "failing", error, tenant.problem};
  if (tenant.may_be_outdated) return {"unknown", unknown, "Its present usage is not known."};
  if (tenant.use.is_fault()) return {"nearly full", warning, "At its limit of bytes, records are rejected."};
  return {"active"};
}

}  // namespace muir::server::operations
