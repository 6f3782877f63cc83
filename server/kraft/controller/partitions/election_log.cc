#include "server/kraft/controller/partitions/election_log.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/ranges.h>

#include "server/kraft/controller/state/replaced_replicas.h"
#include "server/metadata/image/record_codec.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

using Type = MetadataRecordType;

constexpr std::chrono::seconds kFlushInterval{1};

std::string text_of(const Replicas& replicas) { return fmt::format("[{}]", fmt::join(ids_of(replicas), ",")); }

LogField partition_field(const TopicImage& topic, PartitionId index) {
  return field("partition", fmt::format("{}-{}", topic.name.name, index.value));
}

void log_at(LogLevel level, const LogEvent& event, std::initializer_list<LogField> fields) {
  if (log_enabled(level, event)) log_line(level, event, fields);
}

bool is_about_a_broker(Type type) {
  return type == Type::REGISTER_BROKER_RECORD || type == Type::UNREGISTER_BROKER_RECORD ||
         type == Type::BROKER_REGISTRATION_CHANGE_RECORD;
}

void note_broker(const BrokerRegistration* before, const BrokerRegistration& after, std::string_view reason) {
  const LogField broker = field("broker", after.id.value);
  const LogField epoch = field("broker_epoch", after.epoch);
  if (before == nullptr || before->epoch != after.epoch) {
    log_info("Registered a broker", broker, epoch, field("former_epoch", before == nullptr ? -1 : before->epoch));
  } else if (after.is_fenced != before->is_fenced) {
    if (after.is_fenced) return log_info("Fenced a broker", broker, epoch, field("reason", reason));
    log_info("Unfenced a broker", broker, epoch);
  } else if (after.is_in_controlled_shutdown && !before->is_in_controlled_shutdown) {
    log_info("Began the controlled shutdown of a broker", broker, epoch);
  }
}

void note_brokers(const ClusterImage& before, const ClusterImage& after, std::string_view reason) {
  for (const auto& [id, broker] : after.brokers()) note_broker(before.broker(id), *broker, reason);
  for (const auto& [id, broker] : before.brokers())
    if (after.broker(id) == nullptr) log_info("Unregistered a broker", field("broker", id.value));
}

// Returns whether each replica has reported its log, and the last leader still has its disk.  No log is better then.
bool has_compared_all_logs(const MetadataImage& image, const PartitionKey& key, const ReportedLogs& logs) {
  const PartitionRegistration& partition = *image.topics.find(key.topic_id, key.partition);
  const auto has_reported = [&](NodeId replica) {
    const auto* const report = logs.find(image, {replica, key.topic_id, key.partition});
    return report != nullptr && report->log.end_offset != kNoOffset;
  };
  return !partition.has_leader() && !(partition.isr.empty() && partition.last_known_elr.empty()) &&
         std::ranges::all_of(partition.replicas, has_reported);
}

}  // namespace

bool ElectionLog::Lines::admits(Instant now) {
  if (limiter.admits(now)) return true;
  ++left_out;
  return false;
}

bool ElectionLog::note(const MetadataImage& before, const MetadataImage& after, std::span<const ByteView> frames,
                       std::string_view reason, Instant now, const ReportedLogs& logs) {
  bool has_changed_brokers = false;
  bool has_leaderless = false;
  for (const ByteView frame : frames) {
    const auto head = read_record_head(frame);
    if (head && is_about_a_broker(head->type)) has_changed_brokers = true;
    if (!head || head->type != Type::PARTITION_CHANGE_RECORD) continue;
    const auto record = decode_record<wire::PartitionChangeRecord>(*head);
    if (!record) continue;
    const PartitionId index{record->partition_id};
    const PartitionRegistration* const then = before.topics.find(record->topic_id, index);
    const TopicImage* const topic = after.topics.find(record->topic_id);
    if (then == nullptr || topic == nullptr) continue;
    const PartitionRegistration& partition = *topic->partition(index);
    has_leaderless = has_leaderless || !partition.has_leader();
    if (record->directories)
      for (const NodeId broker : moved_from_missing_directory(before.cluster, *then, partition))
        note_replaced(*topic, index, broker, now);
    if (record->leader != kNoLeaderChange && partition.leader != then->leader)
      note_leader(*topic, index, *then, has_compared_all_logs(before, {topic->id, index}, logs), reason, now);
  }
  if (has_changed_brokers) note_brokers(before.cluster, after.cluster, reason);
  return has_leaderless || has_changed_brokers;
}

void ElectionLog::note_leader(const TopicImage& topic, PartitionId index, const PartitionRegistration& before,
                              bool is_best_log, std::string_view reason, Instant now) {
  const PartitionRegistration& after = *topic.partition(index);
  const bool has_copies = after.replicas.size() > 1;
  if (!after.has_leader()) {
    const LogLevel level = has_copies ? LogLevel::kWarn : LogLevel::kInfo;
    return log_at(leaderless_.admits(now) ? level : LogLevel::kDebug, "A partition has no leader",
                  {partition_field(topic, index), field("former_leader", before.leader.value),
                   field("isr", text_of(after.isr)), field("elr", text_of(after.elr)), field("reason", reason)});
  }
  // The only replica has no better one beside it, also after a crash.  A replica can join the ISR and lead in one
  // change, which completes a reassignment.
  const bool is_clean = is_best_log || contains(before.isr, after.leader) || contains(before.elr, after.leader) ||
                        (before.has_leader() && after.leader_recovery_state == LeaderRecoveryState::RECOVERED) ||
                        (!has_copies && contains(before.last_known_elr, after.leader));
  const bool has_line = (is_clean ? elections_ : unclean_elections_).admits(now);
  const LogLevel usual = is_clean ? LogLevel::kInfo : LogLevel::kWarn;
  const LogLevel level = has_line ? usual : LogLevel::kDebug;
  const LogEvent event(is_clean ? "Elected a leader" : "Elected an unclean leader, which may lack committed records");
  if (is_best_log && !contains(before.elr, after.leader)) reason = "the best log of all replicas";
  if (!log_enabled(level, event)) return;  // To format the fields costs more than the election.
  log_line(level, event,
           {partition_field(topic, index), field("leader", after.leader.value),
            field("leader_epoch", after.leader_epoch.value), field("former_leader", before.leader.value),
            field("former_isr", text_of(before.isr)), field("reason", reason)});
}

void ElectionLog::note_replaced(const TopicImage& topic, PartitionId index, NodeId broker, Instant now) {
  if (topic.partition(index)->has_leader()) return;  // The replica copies the records, and nothing is to be done.
  log_at(replaced_.admits(now) ? LogLevel::kWarn : LogLevel::kDebug,
         "A partition without a leader has a replica on a new log directory: if no eligible replica returns, request "
         "an unclean election",
         {partition_field(topic, index), field("broker", broker.value)});
}

void ElectionLog::flush(Instant now) {
  const bool has_warnings = unclean_elections_.left_out + replaced_.left_out > 0;
  if (now < next_flush_ || (!has_warnings && elections_.left_out + leaderless_.left_out == 0)) return;
  next_flush_ = now + kFlushInterval;
  log_at(has_warnings ? LogLevel::kWarn : LogLevel::kInfo, "Changed more partitions than are logged",
         {field("elections", std::exchange(elections_.left_out, 0)),
          field("unclean_elections", std::exchange(unclean_elections_.left_out, 0)),
          field("without_leader", std::exchange(leaderless_.left_out, 0)),
          field("on_new_directory", std::exchange(replaced_.left_out, 0))});
}

}  // namespace muir::server
