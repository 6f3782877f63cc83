#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/client/status/figure.h"
#include "server/client/status/judgement.h"

// The rules that turn facts into judgements, without I/O: docs/operate/states.md.
namespace muir::server::operations {

inline constexpr std::int64_t kBehindSeconds = 300;  // For groups and links, as in the shipped alerts.

struct BrokerFacts {
  bool is_fenced = false;
  bool responds = true;
  bool lacks_controller = false;      // No controller can fence it.
  std::vector<std::string> troubles;  // Their kinds.
  bool knows_troubles = true;
};
Judgement judge_broker(const BrokerFacts& broker);

struct DiskFacts {
  bool has_failed = false;
  bool is_cordoned = false;
  std::int64_t total_bytes = -1;
  std::int64_t usable_bytes = -1;
};
Judgement judge_disk(const DiskFacts& disk);

struct PartitionFacts {
  std::int32_t leader = -1;
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> isr;
  std::optional<std::int64_t> isr_min;              // min.insync.replicas.
  std::optional<std::vector<std::int32_t>> adding;  // By a reassignment.  Nothing if that is not known.
  bool may_be_outdated = false;                     // No active controller has responded.
};
// `silent_brokers` are in the metadata, and do not respond.
Judgement judge_partition(const PartitionFacts& partition, const std::set<std::int32_t>& silent_brokers);

inline constexpr std::string_view kOfflineState = "offline", kBelowMinimumState = "below minimum",
                                  kUnderReplicatedState = "under-replicated", kMovingState = "moving";

// The position of a group in one partition.
struct ReadingFacts {
  bool has_members = false;  // The group has members, also if none reads this partition.
  bool has_commit = true;
  Figure lag;
  Figure old_offsets;  // The part of the lag that is older than kBehindSeconds.
};
Judgement judge_reading(const ReadingFacts& reading);

// `state` is Kafka's.  `worst` is the most urgent judgement of the group's partitions.
Judgement judge_group(std::string_view state, bool has_members, const Judgement& worst);

// A tenant's use of one of its limits.  With `stops_writes`, records are rejected at the limit.
Judgement judge_use(std::int64_t used, std::int64_t limit, bool stops_writes);

struct TenantFacts {
  std::string state;  // active, suspended or deleted.
  std::string deletion_time;
  std::string problem;
  bool is_full = false;
  bool may_be_outdated = false;
  Judgement use = {"within limits"};  // The most urgent one.
};
Judgement judge_tenant(const TenantFacts& tenant);

}  // namespace muir::server::operations
