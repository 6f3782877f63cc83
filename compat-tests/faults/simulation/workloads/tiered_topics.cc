#include <algorithm>
#include <map>

#include "compat-tests/faults/simulation/clients/partition_requests.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/cluster/tiered_store.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "wire/schema/offset_for_leader_epoch_request.h"
#include "wire/schema/offset_for_leader_epoch_response.h"

namespace muir::simulation {
namespace {

// The only producer of a tiered partition.  All its batches have the same size.
struct EvenProducer {
  static constexpr std::int64_t kBatchBytes = 170;

  EvenProducer(const WorkloadContext& context, const Random& random, const std::string& topic)
      : client(context.bootstrap, random.branch(topic)), partition{topic, 0} {}

  bool produce() {
    Connection* const leader = client.leader(partition.topic, 0);
    if (leader == nullptr) return false;
    const std::string value = fmt::format("{:.<100}", ++sent);
    const auto offset = produce_once(*leader, partition.topic, 0, value);
    if (offset) acknowledged[value] = *offset;
    return offset.has_value();
  }

  // Produces until the offset for `timestamp` has passed `offset`.
  void produce_until_beyond(std::int64_t timestamp, std::int64_t offset, std::string_view purpose) {
    client.insist(fmt::format("{} in {}", purpose, partition.to_string()), [&] {
      const auto listed = produce() ? list_offset(client, partition, timestamp) : std::nullopt;
      return listed && listed->offset > offset;
    });
  }

  // Returns the log, which has no gap, and has no record at another offset than it was acknowledged for.
  LogRange read() {
    LogRange log = read_whole_log(client, partition);
    std::int64_t next = log.start_offset;
    for (const Record& record : log.records) {
      const std::string details = fmt::format("partition={} offset={}", partition.to_string(), next);
      if (record.offset != next++) violation("lost record", details);
      if (acknowledged.contains(record.value) && acknowledged.at(record.value) != record.offset)
        violation("wrong offset in an acknowledgement", details);
    }
    return log;
  }

  ClusterClient client;
  const PartitionName partition;
  std::int64_t sent = 0;
  std::map<std::string, std::int64_t> acknowledged;  // Offsets by value.
};

// In a tiered seed the other workloads have tiered topics too.  This one adds a topic with retention by size, one with
// unclean elections, and one that is deleted and created again during the faults.
class TieredTopicsWorkload final : public Workload {
 public:
  TieredTopicsWorkload(const WorkloadContext& context, Random random)
      : context_(context),
        bounded_(context, random, "bounded"),
        unclean_(context, random, kUncleanTopic),
        transient_(context, random, "transient") {}

  void prepare() override {
    bounded_.client.create_topic(
        bounded_.partition.topic, 1,
        context_.with_tiering({{"retention.bytes", std::to_string(kRetainedBatches * EvenProducer::kBatchBytes)}}));
    const Settings settings =
        context_.with_tiering({{"min.insync.replicas", "1"}, {"unclean.leader.election.enable", "true"}});
    unclean_.client.insist("create the topic unclean", [&] {
      return unclean_.client.try_create_topic(kUncleanTopic, 1, settings, 2) && unclean_.produce();
    });
  }

  void run() override {
    RepeatedSteps steps(context_);
    steps.add(bounded_.client, 400ms, [this] { return bounded_.produce() && check_retention(); });
    steps.add(unclean_.client, 400ms, [this] { return unclean_.produce(); });
    steps.add(transient_.client, 500ms, [this] { return use_transient_topic(); });
  }

  std::string verify() override {
    const LogRange bounded = bounded_.read();
    bounded_.produce_until_beyond(ListedOffset::kEarliest, bounded.end_offset - kRetainedBatches, "expire a segment");
    // Its last replica may be the damaged one.
    const std::size_t epochs = has_damaged_records ? 0 : verify_unclean();
    return fmt::format("expired={} epochs={} deletions={}", bounded.start_offset, epochs, deletions_);
  }

 private:
  static constexpr std::int64_t kRetainedBatches = 40;

  bool check_retention() {
    const auto start = list_offset(bounded_.client, bounded_.partition, ListedOffset::kEarliest);
    if (start && start->offset > std::max<std::int64_t>(0, bounded_.sent - kRetainedBatches))
      violation("lost record", fmt::format("bounded-0 starts at {} after {} batches", start->offset, bounded_.sent));
    return start.has_value();
  }

  bool use_transient_topic() {
    ClusterClient& client = transient_.client;
    const std::string& topic = transient_.partition.topic;
    if (client.random().percent(4) && client.try_delete_topic(topic)) ++deletions_;
    if (transient_.produce()) return true;
    client.try_create_topic(topic, 1, context_.with_tiering({}));
    return false;
  }

  // The store also has records that an election has discarded.  A consumer must get only the leader's history, before
  // and after the local segments are deleted.  Returns the number of epochs.
  std::size_t verify_unclean() {
    const LogRange before = unclean_.read();
    unclean_.produce_until_beyond(ListedOffset::kEarliestLocal, before.end_offset, "delete the local segments");
    const LogRange after = unclean_.read();
    if (after.start_offset != 0) violation("lost record", fmt::format("unclean-0 starts at {}", after.start_offset));
    for (const Record& record : before.records) {
      if (after.records.at(static_cast<std::size_t>(record.offset)).value != record.value)
        violation("two records at one offset", fmt::format("partition=unclean-0 offset={}", record.offset));
    }
    std::size_t epochs = 1;
    for (std::size_t i = 1; i < after.records.size(); ++i) {
      const std::int32_t epoch = after.records[i - 1].leader_epoch;
      if (after.records[i].leader_epoch == epoch) continue;
      ++epochs;
      unclean_.client.insist("find the end of an epoch",
                             [&] { return check_end_of_epoch(epoch, after.records[i].offset); });
    }
    return epochs;
  }

  bool check_end_of_epoch(std::int32_t epoch, std::int64_t end_offset) {
    Connection* const leader = unclean_.client.leader(kUncleanTopic, 0);
    if (leader == nullptr) return false;
    wire::OffsetForLeaderEpochRequest request{.replica_id = -1};
    request.topics.push_back({.topic = kUncleanTopic});
    request.topics.front().partitions.push_back({.leader_epoch = epoch});
    const auto response = leader->call<wire::OffsetForLeaderEpochResponse>(request, 4);
    if (!response) return false;
    const auto& result =
        sole_result(sole_result(response->topics, "OffsetForLeaderEpoch").partitions, "OffsetForLeaderEpoch");
    if (!check_success(result.error_code, "OffsetForLeaderEpoch", kUncleanTopic)) return false;
    if (result.leader_epoch == epoch && result.end_offset == end_offset) return true;
    violation("record of another history",
              fmt::format("unclean-0 has epoch {} up to {}, but its leader has {} up to {}", epoch, end_offset,
                          result.leader_epoch, result.end_offset));
  }

  const WorkloadContext& context_;
  EvenProducer bounded_;
  EvenProducer unclean_;
  EvenProducer transient_;
  int deletions_ = 0;
};

}  // namespace

WorkloadPtr tiered_topics(const WorkloadContext& context, Random random) {
  return std::make_unique<TieredTopicsWorkload>(context, random);
}

}  // namespace muir::simulation
