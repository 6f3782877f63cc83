#include <algorithm>
#include <set>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/workloads/live_reader.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "wire/schema/delete_records_request.h"
#include "wire/schema/delete_records_response.h"

namespace muir::simulation {
namespace {

// A topic with one partition and short segments, its producer and its consumer.
struct CleanedTopic {
  CleanedTopic(const WorkloadContext& context, Random random, const std::string& name)
      : client(context.bootstrap, random.branch(name, 0)),
        topic(new_topic_history(name, 1)),
        reader({context.bootstrap, random.branch(name, 1)}, topic, {.uses_sessions = client.random().percent(50)}) {}

  PartitionHistory& history() { return topic.front(); }

  void create(Settings settings) {
    settings["segment.ms"] = client.random().one_of({"700", "2000"});
    settings["file.delete.delay.ms"] = client.random().one_of({"0", "1000"});
    client.create_topic(history().name().topic, 1, settings);
  }

  bool produce(const std::string& key) {
    return produce_with_history(client, history(), history().new_records(key, client.random()));
  }

  bool starts_at_or_after(std::int64_t offset) {
    const auto start = list_offset(client, history().name(), ListedOffset::kEarliest);
    return start && start->offset >= offset;
  }

  ClusterClient client;
  TopicHistory topic;
  LiveReader reader;
};

// Compaction, DeleteRecords and retention each remove what they should from one topic, and nothing else.
class CompactionAndRetentionWorkload final : public Workload {
 public:
  CompactionAndRetentionWorkload(const WorkloadContext& context, Random random)
      : context_(context),
        random_(random),
        compacted_(context, random, "compacted"),
        trimmed_(context, random, "trimmed"),
        expiring_(context, random, "expiring"),
        keeps_tombstones_(random_.percent(60)) {}

  void configure(Settings& nodes) override {
    nodes["log.initial.task.delay.ms"] = "500";
    nodes["log.retention.check.interval.ms"] = random_.one_of({"500", "2000"});
    nodes["log.cleaner.backoff.ms"] = random_.one_of({"500", "2000"});
  }

  void prepare() override {
    compacted_.create({{"cleanup.policy", random_.one_of({"compact", "compact,delete"})},
                       {"min.cleanable.dirty.ratio", "0"},
                       {"delete.retention.ms", keeps_tombstones_ ? "86400000" : "2000"}});
    trimmed_.create(context_.with_tiering({}));
    Settings retention{{"retention.bytes", "3000"}};
    if (random_.percent(50)) retention["retention.ms"] = "3000";
    expiring_.create(context_.with_tiering(retention));
  }

  void run() override {
    RepeatedSteps steps(context_);
    steps.add(compacted_.client, 400ms, [this] { return change_key(); });
    steps.add(trimmed_.client, 700ms, [this] { return random_.percent(10) ? delete_records() : trimmed_.produce(""); });
    steps.add(expiring_.client, 700ms, [this] { return expiring_.produce(""); });
    for (CleanedTopic* const topic : {&compacted_, &trimmed_, &expiring_})
      steps.add(topic->reader.client(), 1s, [topic] { return topic->reader.poll(); });
  }

  std::string verify() override {
    await_compaction();
    const std::size_t keys = verify_last_values();
    verify_trimmed();
    expiring_.client.insist("delete a segment by retention",
                            [&] { return expiring_.produce("") && expiring_.starts_at_or_after(1); });
    const std::int64_t expired = expiring_.history().verify(expiring_.client).start_offset;
    for (CleanedTopic* const topic : {&compacted_, &trimmed_, &expiring_}) topic->reader.catch_up();
    return fmt::format("keys={} deleted={} expired={}", keys, deleted_offset_max_, expired);
  }

 private:
  // The keys in use change slowly, so that some last values are old.  A key gets at most one tombstone.
  bool change_key() {
    if (random_.percent(15)) ++first_key_;
    const std::string key = fmt::format("key-{}", first_key_ + random_.between(0, 5));
    if (!random_.percent(8) || !deleted_keys_.insert(key).second) return compacted_.produce(key);
    const Record tombstone{.key = key};
    compacted_.history().add_sent(tombstone);
    return produce_with_history(compacted_.client, compacted_.history(), {tombstone});
  }

  void await_compaction() {
    compacted_.client.insist("produce to the compacted topic", [&] { return compacted_.produce("probe"); });
    const std::int64_t replaced_end = compacted_.history().known_end_offset();
    const auto is_replaced = [&](const Record& record) {
      return record.key == "probe" && record.offset < replaced_end;
    };
    compacted_.client.insist("remove a replaced value by compaction", [&] {
      if (!compacted_.produce("probe")) return false;
      std::this_thread::sleep_for(600ms);
      return std::ranges::none_of(read_whole_log(compacted_.client, compacted_.history().name()).records, is_replaced);
    });
  }

  std::size_t verify_last_values() {
    PartitionHistory& history = compacted_.history();
    const LogRange log = history.read_final_log(compacted_.client);
    std::map<std::string, const PartitionHistory::Write*> last_writes;
    std::set<std::string> maybe_deleted;
    for (const auto& [identity, write] : history.writes()) {
      if (write.record.offset < 0) {
        if (write.record.value.empty()) maybe_deleted.insert(write.record.key);
        continue;
      }
      const auto*& last = last_writes[write.record.key];
      if (last == nullptr || last->record.offset < write.record.offset) last = &write;
    }
    for (const auto& [key, last] : last_writes) {
      const bool may_be_deleted = last->record.value.empty() || maybe_deleted.contains(key);
      if (keeps_tombstones_ || !may_be_deleted) history.check_kept(*last, log);
    }
    return last_writes.size();
  }

  // Deletes all records but the last few.
  bool delete_records() {
    const PartitionName& partition = trimmed_.history().name();
    Connection* const leader = trimmed_.client.leader(partition.topic, partition.index);
    if (leader == nullptr) return false;
    const std::int64_t kept = random_.one_of({0, 3, 20, 60});
    const std::int64_t offset = std::max(deleted_offset_max_, trimmed_.history().known_end_offset() - kept);
    deleted_offset_max_ = offset;
    wire::DeleteRecordsRequest request{.timeout_ms = 2000};
    request.topics.push_back({.name = partition.topic});
    request.topics.front().partitions.push_back({.partition_index = partition.index, .offset = offset});
    const auto response =
        leader->call<wire::DeleteRecordsResponse>(request, static_cast<std::int16_t>(random_.between(0, 2)));
    if (!response) return false;
    const auto& result = sole_result(sole_result(response->topics, "DeleteRecords").partitions, "DeleteRecords");
    const std::string subject =
        fmt::format("{} offset={} low_watermark={}", partition.to_string(), offset, result.low_watermark);
    // The high watermark of a new or a former leader can be below the offset.
    if (!check_success(result.error_code, "DeleteRecords", subject, {wire::ErrorCode::OFFSET_OUT_OF_RANGE}))
      return false;
    if (result.low_watermark != offset) violation("wrong low watermark", subject);
    note("Deleted records of " + subject);
    return true;
  }

  // A crash may undo DeleteRecords, so only a request to the healed cluster has to last.
  void verify_trimmed() {
    trimmed_.client.insist("produce to the trimmed topic", [&] { return trimmed_.produce(""); });
    // If the log start is lost, an old disk can bring back a part of the deleted records.
    const std::int64_t start_offset =
        trimmed_.history().verify(trimmed_.client, has_damaged_records ? deleted_offset_max_ : 0).start_offset;
    if (start_offset > deleted_offset_max_)
      violation("lost record", fmt::format("trimmed-0 starts at {}, but was deleted only up to {}", start_offset,
                                           deleted_offset_max_));
    trimmed_.client.insist("delete records",
                           [&] { return delete_records() && trimmed_.starts_at_or_after(deleted_offset_max_); });
  }

  const WorkloadContext& context_;
  Random random_;
  CleanedTopic compacted_;
  CleanedTopic trimmed_;
  CleanedTopic expiring_;
  bool keeps_tombstones_;
  int first_key_ = 0;
  std::set<std::string> deleted_keys_;
  std::int64_t deleted_offset_max_ = 0;
};

}  // namespace

WorkloadPtr log_cleanup(const WorkloadContext& context, Random random) {
  return std::make_unique<CompactionAndRetentionWorkload>(context, random);
}

}  // namespace muir::simulation
