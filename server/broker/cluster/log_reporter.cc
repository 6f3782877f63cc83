#include "server/broker/cluster/log_reporter.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/metadata/image/changed_partitions.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kReportDelay{50};
// A round is repeated after this time for each of its requests, which limits the rate of a large outage.
constexpr std::chrono::milliseconds kReportIntervalPerRequest{500};

Task<Result<LogReport>> report_of(Partition& partition) {
  const storage::Log& log = partition.log();
  LogReport report{partition.id().key, partition.state().leader_epoch(), log.log_end_offset(),
                   std::max(log.high_watermark(), partition.recopier().lost_end())};
  storage::LeaderEpochs epochs = log.leader_epochs();
  epochs.truncate_from_end(log.log_end_offset());
  const std::span all(epochs.entries());
  for (const auto& entry : all.last(std::min(all.size(), LogReport::kEpochsMax)))
    if (entry.epoch < report.leader_epoch || !partition.state().has_own_epochs())  // A later one is damaged.
      report.epochs.push_back({entry.epoch, entry.start_offset});
  co_return report;
}

}  // namespace

bool LogReporter::needs_report(const PartitionRegistration* partition) const {
  return partition != nullptr && !partition->has_leader() && partition->replicas.size() > 1 &&
         contains(partition->replicas, self_);
}

Task<void> LogReporter::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  const MetadataImagePtr before = std::exchange(image_, image);
  if (changes.is_snapshot) {
    for (const auto& [id, topic] : image->topics.by_id()) note_topic(*before, *topic);
  } else {
    for (const Uuid& id : changes.changed_topics)
      if (const TopicImage* const topic = image->topics.find(id)) note_topic(*before, *topic);
  }
  if (!leaderless_.empty() && !std::exchange(is_reporting_, true))
    Shard::current()->tasks().spawn("report logs", keep_reporting());
  co_return;
}

void LogReporter::note_topic(const MetadataImage& before, const TopicImage& topic) {
  for (const auto& [index, then, now] : changed_partitions(before.topics.find(topic.id), topic)) {
    if (!needs_report(now)) continue;
    leaderless_.insert({topic.id, index});
    next_report_ = Instant{};
  }
}

Task<void> LogReporter::keep_reporting() {
  while (!leaderless_.empty()) {
    const bool is_running = co_await pauses_.sleep(kReportDelay);
    if (!is_running) co_return;
    const Instant now = Shard::current()->clock().now();
    if (now < next_report_) continue;
    next_report_ =
        now + kReportIntervalPerRequest * static_cast<int>(1 + leaderless_.size() / kLogReportsPerRequestMax);
    co_await report_all();
  }
  is_reporting_ = false;
}

Task<void> LogReporter::report_all() {
  std::vector<LogReport> reports;
  TurnBudget budget;
  for (auto next = leaderless_.begin(); next != leaderless_.end();) {
    if (budget.is_spent(1)) co_await budget.next();
    const PartitionKey key = *next++;
    const PartitionRegistration* const partition = image_->topics.find(key.topic_id, key.partition);
    if (!needs_report(partition)) {
      leaderless_.erase(key);
      continue;
    }
    reports.push_back({key, partition->leader_epoch});
    auto report = co_await replicas_.on_partition(key, &report_of);
    if (report) reports.back() = std::move(*report);
    if (reports.size() < kLogReportsPerRequestMax) continue;
    co_await send(reports);
    reports.clear();
  }
  if (!reports.empty()) co_await send(reports);
}

Task<void> LogReporter::object(PartitionKey key, Epoch leader_epoch) {
  const std::vector<LogReport> objections(1, LogReport{key, leader_epoch});
  co_await send(objections, kObjectionsTag);
}

Task<void> LogReporter::send(std::span<const LogReport> reports, std::uint32_t tag) {
  const OwnedBytes encoded = encode_log_reports(reports);
  wire::AlterPartitionRequest request;
  request.broker_id = self_.value;
  request.broker_epoch = lifecycle_.epoch();
  request.unknown_tagged_fields.add(tag, encoded);
  wire::AlterPartitionResponse response;
  static_cast<void>(co_await controller_.send({request, response}));  // The next round repeats it.
}

}  // namespace muir::server
