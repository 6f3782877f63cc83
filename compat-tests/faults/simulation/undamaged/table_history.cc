#include "compat-tests/faults/simulation/undamaged/table_history.h"

#include <algorithm>

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/undamaged/broker_settings.h"

namespace muir::simulation {
namespace {

constexpr const char* kGapKey = "clock";  // Compaction removes all its records but the last.
constexpr int kGapRecordsMax = 24'000;    // After so many in one topic, gaps are small.
constexpr int kGapBitsMax = 13;

}  // namespace

TableHistory::TableHistory(const std::string& topic, const CleanupHistory& cleanup, Random random)
    : partition_{topic, 0},
      cleanup_(cleanup),
      random_(random),
      has_odd_timestamps_(random_.percent(35)),
      usual_gap_(1 << (random_.percent(50) ? 12 : random_.between(0, kGapBitsMax))),
      gap_records_left_(random_.percent(60) ? kGapRecordsMax : 0) {
  const int oldest = random_.one_of({0, 3, 3, 100, 365, 365});
  for (const int days : {0, 3, 20, 100, 365})
    if (days <= oldest) ages_in_days_.push_back(days);
  if (random_.percent(50)) gap_left_ = draw_gap();
}

int TableHistory::draw_gap() {
  int size = random_.percent(50) ? usual_gap_ : 1 << random_.between(0, kGapBitsMax);
  if (random_.percent(30)) size += random_.one_of({-1, 1});
  if (random_.percent(10)) size = random_.between(1, 5000);
  if (size > gap_records_left_) return random_.one_of({0, 0, 1, 1, 2, 3, 4, 7, 8, 9, 16});
  gap_records_left_ -= size;
  return size;
}

// Most keys are written once.  Some get another value, or a tombstone.
Record TableHistory::draw_key() {
  const bool is_new = keys_ == 0 || random_.percent(80);
  Record record{.key = fmt::format("key-{}", is_new ? ++keys_ : random_.between(1, keys_))};
  if (is_new || random_.percent(50))
    record.value = std::to_string(++values_) + std::string(random_.one_of<std::size_t>({0, 100, 400}), '.');
  gap_left_ = draw_gap();
  return record;
}

// A gap consists of whole batches, or shares one with the key before or after it.
std::vector<Record> TableHistory::draw_records() {
  std::vector<Record> records;
  const auto add_gap = [&] {
    const int count = random_.percent(75) ? gap_left_ : (gap_left_ + 1) / 2;
    records.insert(records.end(), static_cast<std::size_t>(count), {.key = kGapKey, .value = "t"});
    gap_left_ -= count;
  };
  add_gap();
  if (gap_left_ > 0 || (!records.empty() && random_.percent(80))) return records;
  records.push_back(draw_key());
  if (random_.percent(15)) add_gap();
  return records;
}

// The records usually get younger, so that segments roll and a retention removes only some of them.
std::int64_t TableHistory::draw_timestamp() {
  const std::int64_t wall_ms = this_process().machine().wall_clock() / 1ms;
  if (ages_in_days_.size() > 1 && random_.percent(8)) ages_in_days_.pop_back();
  if (!has_odd_timestamps_ || random_.percent(80)) return wall_ms - ages_in_days_.back() * kDayMs;
  const std::int64_t about_to_expire = std::max<std::int64_t>(0, cleanup_.retention_ms() - random_.between(0, 20'000));
  return wall_ms - random_.one_of<std::int64_t>({about_to_expire, about_to_expire, 0, 3 * kDayMs, 365 * kDayMs,
                                                 wall_ms - 1, -1'800'000, -30 * kDayMs});
}

bool TableHistory::produce(ClusterClient& client) {
  if (client.leader(partition_.topic, 0) == nullptr) return false;
  Batch batch{.records = draw_records(), .timestamp = draw_timestamp(), .sent = now()};
  const auto codec = random_.percent(70) ? wire::CompressionType::none : wire::CompressionType::lz4;
  const ProduceResult result = produce_to_leader(
      client, partition_, encode_batch(batch.records, {.codec = codec, .timestamp = batch.timestamp}));
  if (!check_success(result.error, "Produce", partition_.to_string())) {
    for (const Record& record : batch.records) uncertain_keys_.insert(record.key);
    return false;
  }
  if (result.base_offset < acknowledged_end())
    violation("lost record", fmt::format("{} continues at offset {}, after {} was acknowledged", partition_.to_string(),
                                         result.base_offset, acknowledged_end() - 1));
  batch.offset = result.base_offset;
  batch.acknowledged = now();
  note(fmt::format("Wrote {} from={} to={} age_days={}", partition_.to_string(), batch.offset, batch.end(),
                   (this_process().machine().wall_clock() / 1ms - batch.timestamp) / kDayMs));
  for (std::int64_t offset = batch.offset; const Record& record : batch.records) last_offsets_[record.key] = offset++;
  batches_.push_back(std::move(batch));
  return true;
}

bool TableHistory::may_be_compacted(const Record& record, std::int64_t offset) const {
  return cleanup_.may_be_compacted &&
         (record.value.empty() || offset < last_offsets_.at(record.key) || uncertain_keys_.contains(record.key));
}

std::optional<std::string> TableHistory::find_fault(const LogRange& replica,
                                                    const std::map<std::int64_t, Record>& undeleted) const {
  auto next = replica.records.begin();
  std::set<std::string> keys_with_value;
  for (const Batch& batch : batches_) {
    const Promise of_retention = cleanup_.promise_for(batch.timestamp, batch.sent, batch.acknowledged);
    for (std::int64_t offset = batch.offset; offset < batch.end(); ++offset) {
      const Record& sent = batch.records[static_cast<std::size_t>(offset - batch.offset)];
      while (next != replica.records.end() && next->offset < offset) ++next;
      const bool is_in_topic = next != replica.records.end() && next->offset == offset;
      const auto returned = is_in_topic ? undeleted.end() : undeleted.find(offset);
      const Record* const found = is_in_topic ? &*next : returned != undeleted.end() ? &returned->second : nullptr;
      const auto fault = [&](const char* what) { return fmt::format("{} {} at offset {}", what, sent.key, offset); };
      if (found != nullptr && (found->key != sent.key || found->value != sent.value))
        return fault("has another record than");
      if (is_in_topic) {
        if (sent.key != kGapKey) keys_with_value.insert(sent.key);
        continue;
      }
      if (sent.value.empty() && offset == last_offsets_.at(sent.key) && keys_with_value.contains(sent.key) &&
          !uncertain_keys_.contains(sent.key))
        return fault("has a former value, but not the tombstone of");
      if (may_be_compacted(sent, offset)) continue;
      const Promise promise =
          std::max(of_retention, offset < deleted_end ? Promise::in_topic_or_undeleted : Promise::in_topic);
      if (promise == Promise::in_topic) return fault("lacks");
      if (promise == Promise::in_topic_or_undeleted && found == nullptr) return fault("has not got back");
    }
  }
  return std::nullopt;
}

}  // namespace muir::simulation
