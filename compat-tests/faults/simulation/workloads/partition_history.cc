#include "compat-tests/faults/simulation/workloads/partition_history.h"

#include <algorithm>

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"

namespace muir::simulation {
namespace {

constexpr char kRecordPadding = '.';

std::string record_identity(const Record& record) {
  return record.key + "=" + record.value.substr(0, record.value.find(kRecordPadding));
}

}  // namespace

std::vector<Record> PartitionHistory::new_records(const std::string& key, Random& random) {
  std::vector<Record> records(random.one_of<std::size_t>({1, 1, 2, 5}));
  for (Record& record : records) {
    record.key = key;
    record.value = fmt::format("{}:{}", name_.to_string(), writes_.size());
    const std::size_t padding_max = random.percent(3) ? 6000 : 80;
    record.value.append(random.below(padding_max), kRecordPadding);
    add_sent(record);
  }
  return records;
}

void PartitionHistory::add_sent(const Record& record) {
  writes_.emplace(record_identity(record), Write{.record = record, .offset_min = known_end_offset_});
}

void PartitionHistory::add_acknowledged(const std::vector<Record>& records, std::int64_t base_offset) {
  for (Record record : records) {
    record.offset = base_offset++;
    place(record, "wrong offset in an acknowledgement").is_acknowledged = true;
  }
}

void PartitionHistory::add_rejected(const std::vector<Record>& records) {
  for (const Record& record : records) {
    Write& write = writes_.at(record_identity(record));
    write.is_rejected = true;
    if (write.record.offset >= 0) report("rejected record is in the log", write.record);
  }
}

void PartitionHistory::add_read(const LogRange& range) {
  if (range.start_offset == range.end_offset) return;
  reads_.push_back({range.isolation, range.start_offset, range.end_offset, {}});
  for (const Record& record : range.records) {
    place(record, "duplicate record");
    reads_.back().offsets.push_back(record.offset);
  }
  add_high_watermark(range.end_offset);
}

void PartitionHistory::add_high_watermark(std::int64_t offset) {
  known_end_offset_ = std::max(known_end_offset_, offset);
}

PartitionHistory::Write& PartitionHistory::place(const Record& record, std::string_view rule_if_moved) {
  const auto found = writes_.find(record_identity(record));
  if (found == writes_.end() || found->second.record.value != record.value) report("record was never sent", record);
  Write& write = found->second;
  if (write.is_rejected) report("rejected record is in the log", record);
  if (write.record.offset >= 0 && write.record.offset != record.offset)
    report(rule_if_moved, record, fmt::format("earlier_offset={}", write.record.offset));
  const std::string& first = identities_.try_emplace(record.offset, found->first).first->second;
  if (first != found->first) report("two records at one offset", record, "earlier_record=" + first);
  if (record.offset < write.offset_min)
    report("reordered record", record, fmt::format("end_offset_when_sent={}", write.offset_min));
  write.record.offset = record.offset;
  add_high_watermark(record.offset + 1);
  return write;
}

LogRange PartitionHistory::read_final_log(ClusterClient& client) {
  LogRange log = read_whole_log(client, name_);
  if (log.end_offset < known_end_offset_)
    violation("lost record", fmt::format("{} ends at {}, but was committed up to {}", name_.to_string(), log.end_offset,
                                         known_end_offset_));
  add_read(log);
  return log;
}

LogRange PartitionHistory::verify(ClusterClient& client, std::int64_t deleted_end) {
  LogRange log = read_final_log(client);
  log.start_offset = std::max(log.start_offset, deleted_end);
  for (const auto& [offset, identity] : identities_) {
    if (offset >= log.start_offset) check_kept(writes_.at(identity), log);
  }
  check_reads(log);
  return log;
}

void PartitionHistory::check_kept(const Write& write, const LogRange& log) const {
  if (std::ranges::binary_search(log.records, write.record.offset, {}, &Record::offset)) return;
  report(write.is_acknowledged ? "lost record" : "record vanished after a read", write.record);
}

void PartitionHistory::check_reads(const LogRange& log) const {
  for (const Read& read : reads_) {
    if (read.isolation != log.isolation) continue;
    for (const std::int64_t offset : read.offsets) {
      if (offset >= log.start_offset) check_kept(writes_.at(identities_.at(offset)), log);
    }
    auto record = std::ranges::lower_bound(log.records, read.start_offset, {}, &Record::offset);
    for (; record != log.records.end() && record->offset < read.end_offset; ++record) {
      if (!std::ranges::binary_search(read.offsets, record->offset))
        report("skipped record", *record, fmt::format("fetch_offset={}", read.start_offset));
    }
  }
}

void PartitionHistory::report(std::string_view rule, const Record& record, std::string_view details) const {
  violation(rule, fmt::format("partition={} offset={} record={} {}", name_.to_string(), record.offset,
                              record_identity(record), details));
}

TopicHistory new_topic_history(const std::string& topic, std::int32_t partitions) {
  TopicHistory history;
  history.reserve(static_cast<std::size_t>(partitions));
  for (std::int32_t index = 0; index < partitions; ++index) history.emplace_back(PartitionName{topic, index});
  return history;
}

bool produce_with_history(ClusterClient& client, PartitionHistory& history, const std::vector<Record>& records) {
  const auto version = static_cast<std::int16_t>(client.random().between(3, 13));
  const auto codec = client.random().percent(20) ? wire::CompressionType::lz4 : wire::CompressionType::none;
  const auto result =
      produce_to_leader(client, history.name(), encode_batch(records, {.codec = codec}), {.version = version});
  if (result.error == kRequestNotSent || result.error == wire::ErrorCode::NOT_ENOUGH_REPLICAS)
    history.add_rejected(records);
  if (!check_success(result.error, "Produce", history.name().to_string())) return false;
  history.add_acknowledged(records, result.base_offset);
  return true;
}

void check_starts_at_zero(const PartitionHistory& history, const LogRange& log) {
  if (log.start_offset != 0)
    violation("lost record", fmt::format("{} starts at {}", history.name().to_string(), log.start_offset));
}

}  // namespace muir::simulation
