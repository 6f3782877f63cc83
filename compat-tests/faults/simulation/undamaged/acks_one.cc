#include "compat-tests/faults/simulation/undamaged/acks_one.h"

#include <algorithm>
#include <set>

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/partition_requests.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/undamaged/harmless_faults.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"

namespace muir::simulation {
namespace {

// A node that has returned may still be replaced for this long: its process starts, or its connections time out.
constexpr Duration kReturnTimeMax = 10s;

// If the controllers are cut off when a node returns, they commit the election that it has caused only afterwards.
Time end_with_delay(const Cluster& cluster, const Outage& outage) {
  Time end = outage.end;
  for (const Outage& cut : cluster.outages)
    if (cut.stops_commits && cut.begin <= outage.end) end = std::max(end, cut.end);
  return end;
}

}  // namespace

void AcksOneWorkload::prepare() {
  client_.create_topic(kAcksOneTopic, kPartitions,
                       {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}});
}

void AcksOneWorkload::run() {
  RepeatedSteps(context_).add(client_, 500ms, [this] { return produce(); });
}

bool AcksOneWorkload::produce() {
  const std::size_t index = client_.random().below(kPartitions);
  const PartitionName partition{kAcksOneTopic, static_cast<std::int32_t>(index)};
  const std::string value = std::to_string(++sent_);
  const ProduceResult result = produce_to_leader(client_, partition, encode_batch({{.value = value}}), {.acks = 1});
  if (!check_success(result.error, "Produce", partition.to_string())) return false;
  acknowledged_[index].push_back({value, result.broker->address().host, now()});
  return true;
}

void AcksOneWorkload::follow_image() {
  const server::TopicImage* const topic = cluster_.image->topics.find(server::StoredTopicView{kAcksOneTopic});
  if (topic == nullptr) return;
  for (const auto& [index, partition] : topic->partitions) {
    std::vector<Leadership>& all = leaderships_.at(static_cast<std::size_t>(index.value));
    if (!all.empty() && all.back().leader == partition->leader) continue;
    if (!all.empty() && all.back().leader != kNoNode) {
      all.back().end = now();
      all.back().is_fenced = cluster_.image->cluster.broker(all.back().leader)->is_fenced;
    }
    all.push_back({partition->leader, now()});
  }
}

// A broker may acknowledge records after the end of its leadership, until it learns of that.
bool AcksOneWorkload::may_be_lost(std::size_t partition, const Acknowledged& record) const {
  const Leadership* last = nullptr;
  for (const Leadership& one : leaderships_[partition])
    if (one.begin <= record.time && cluster_.layout.host_of(one.leader.value) == record.host) last = &one;
  if (last == nullptr || last->end == kNever) return false;
  return last->is_fenced || std::ranges::any_of(cluster_.outages, [&](const Outage& outage) {
           return outage.stops_process && outage.node == last->leader && outage.begin <= last->end &&
                  last->end - kReturnTimeMax <= end_with_delay(cluster_, outage);
         });
}

std::string AcksOneWorkload::verify() {
  std::size_t kept = 0;
  std::size_t lost = 0;
  for (std::size_t index = 0; index < kPartitions; ++index) {
    const PartitionName partition{kAcksOneTopic, static_cast<std::int32_t>(index)};
    client_.insist("commit the records of " + partition.to_string(), [&] {
      const ProduceResult result = produce_to_leader(client_, partition, encode_batch({{.value = "last"}}));
      return check_success(result.error, "Produce", partition.to_string());
    });
    std::set<std::string> values;
    for (const Record& record : read_whole_log(client_, partition).records) values.insert(record.value);
    for (const Acknowledged& record : acknowledged_[index]) {
      const bool is_kept = values.contains(record.value);
      ++(is_kept ? kept : lost);
      if (!is_kept && !may_be_lost(index, record))
        violation("lost record with acks=1",
                  fmt::format("{} has acknowledged {} in {} at {:.1f}, and has not failed", record.host, record.value,
                              partition.to_string(), in_seconds(record.time)));
    }
  }
  return fmt::format("kept={} lost={}", kept, lost);
}

}  // namespace muir::simulation
