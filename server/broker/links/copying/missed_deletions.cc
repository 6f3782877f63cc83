#include "server/broker/links/copying/missed_deletions.h"

#include <algorithm>
#include <bit>

#include "server/broker/links/copying/fetched_batches.h"
#include "storage/log/compaction/cleaner_offset_map.h"
#include "storage/log/compaction/record_retention.h"
#include "wire/record/record.h"

namespace muir::server {
namespace {

constexpr std::size_t kMissedKeyOverheadBytes = 80;
constexpr std::size_t kTombstoneBatchBytes = 256 << 10;

LinkError not_comparable() { return {"A batch is corrupt, too large, or of a format before Kafka 0.11.", true}; }
LinkError too_many_keys() { return {"The partition has too many keys.", true}; }

void add_bytes(ByteView bytes, OwnedBytes& out) { out.insert(out.end(), bytes.begin(), bytes.end()); }

// Visits the whole batches that reach `next`, and advances it after each.
template <class Visit>
LinkResult<> visit_batches(ByteView batches, Offset& next, Visit visit) {
  for (wire::BatchWalker walker(batches);;) {
    const auto step = walker.next();
    if (!step) return not_comparable();
    if (!*step) return {};
    const auto batch = wire::BatchView::parse((*step)->bytes);
    if (!batch || batch->base_offset() < Offset{0} || batch->base_offset() > kSourceOffsetMax ||
        batch->last_offset_delta() < 0 || !batch->crc_is_valid() || !batch->compression_is_known())
      return not_comparable();
    if (batch->end_offset() <= next) continue;
    if (auto visited = visit(*batch); !visited) return visited;
    next = batch->end_offset();
  }
}

}  // namespace

MissedDeletions::MissedDeletions(Copy copy) : copy_(std::move(copy)) {
  for (const storage::AbortedTxn& one : copy_.aborted) aborted_[one.producer_id][one.last_offset] = one.first_offset;
}

// The cleaner of the copy may have removed the marker meanwhile, so only offsets count.
bool MissedDeletions::is_aborted(const wire::BatchView& batch) const {
  const auto ranges = aborted_.find(batch.producer_id());
  if (!batch.is_transactional() || ranges == aborted_.end()) return false;
  const auto range = ranges->second.lower_bound(batch.last_offset());
  return range != ranges->second.end() && range->second <= batch.last_offset();
}

std::uint64_t MissedDeletions::hash_of(ByteView key) const {
  return storage::hash_key(key, std::bit_cast<storage::HashSecret>(secret_.bytes)).high;
}

template <class Visit>
LinkResult<> MissedDeletions::visit_records(const wire::BatchView& batch, Visit visit) {
  if (batch.is_control() || batch.record_count() == 0) return {};
  const auto records = decompressor_.read_all(batch.compression(), batch.records(), copy_.batch_bytes_max);
  if (!records) return not_comparable();
  wire::RecordView record;
  Offset lowest = batch.base_offset();
  for (wire::RecordReader reader(batch, *records); reader.has_next(); lowest = record.offset + 1) {
    if (!reader.next(record) || record.offset < lowest || record.offset > batch.last_offset()) return not_comparable();
    visit(record);
  }
  return {};
}

// The cleaner removes a marker only after all batches of its transaction.  An abort then has the effect of either end.
void MissedDeletions::follow_transaction(const wire::BatchView& batch) {
  const auto open = copy_.open.find(batch.producer_id());
  if (open == copy_.open.end() || batch.last_offset() < open->second.first_offset || continued_.contains(open->first))
    return;
  if (batch.base_offset() < copy_.end) {
    aborted_[open->first][copy_.end] = open->second.first_offset;  // Until its marker comes.
    copy_.open.erase(open);
    return;
  }
  const auto marker = batch.is_control() ? storage::EndTxnMarker::of(batch) : std::nullopt;
  continued_[open->first] = marker && marker->is_abort;  // A commit may be that of a later transaction.
}

void MissedDeletions::settle_keys(const wire::BatchView& control) {
  if (const auto ranges = aborted_.find(control.producer_id()); ranges != aborted_.end())
    ranges->second.erase(copy_.end);
  const auto keys = undecided_.extract(control.producer_id());
  const auto marker = storage::EndTxnMarker::of(control);
  if (keys && !(marker && marker->is_abort)) std::ranges::copy(keys.mapped(), std::back_inserter(source_keys_));
}

LinkResult<> MissedDeletions::read_source(ByteView batches, Offset& next) {
  return visit_batches(batches, next, [this](const wire::BatchView& batch) -> LinkResult<> {
    if (source_key_count_ > kSourceKeysMax) return too_many_keys();
    follow_transaction(batch);
    if (batch.is_control()) settle_keys(batch);
    return visit_records(batch, [&](const wire::RecordView& record) {
      if (!record.key) return;
      ++source_key_count_;
      auto& keys = batch.is_transactional() ? undecided_[batch.producer_id()] : source_keys_;
      if (record.value || !batch.has_delete_horizon()) return keys.push_back(hash_of(*record.key));
      expiring_.emplace_back(hash_of(*record.key), batch.base_timestamp());
    });
  });
}

void MissedDeletions::end_source(std::int64_t copied_by_ms) {
  for (const auto& [key, horizon_ms] : std::exchange(expiring_, {}))
    if (horizon_ms > copied_by_ms) source_keys_.push_back(key);
  undecided_.clear();
  std::ranges::sort(source_keys_);
}

LinkResult<> MissedDeletions::read_copy(ByteView batches, Offset& next) {
  return visit_batches(batches, next, [this](const wire::BatchView& batch) -> LinkResult<> {
    if (batch.is_control() || is_aborted(batch)) return {};
    const auto open = copy_.open.find(batch.producer_id());
    if (open != copy_.open.end() && open->second.first_offset <= batch.last_offset()) return {};
    if (missed_bytes_ > kMissedBytesMax) return too_many_keys();
    return visit_records(batch, [this](const wire::RecordView& record) {
      if (!record.key || std::ranges::binary_search(source_keys_, hash_of(*record.key))) return;
      const std::string key(as_text(*record.key));
      if (record.value && missed_.insert(key).second) missed_bytes_ += kMissedKeyOverheadBytes + key.size();
      if (!record.value && missed_.erase(key) > 0) missed_bytes_ -= kMissedKeyOverheadBytes + key.size();
    });
  });
}

void MissedDeletions::end_copy() {
  source_keys_.clear();
  for (const auto& [producer, has_abort] : continued_)
    if (has_abort) copy_.open.erase(producer);
  while (!missed_.empty()) keys_.push_back(std::move(missed_.extract(missed_.begin()).value()));
}

void MissedDeletions::add_tombstones(wire::BatchBuilder& builder, Offset end, std::int64_t timestamp) {
  const std::size_t limit = builder.size_bytes() + kTombstoneBatchBytes;
  while (!keys_.empty() && builder.next_offset() < end && builder.size_bytes() < limit &&
         builder.append({.timestamp = timestamp, .key = as_bytes(keys_.front())}))
    keys_.pop_front();
}

// The new batches have the epoch and the time of `batch`, so that searches by either find the same records.
void MissedDeletions::fill_before(const wire::BatchView& batch, Offset from, Offset end, OwnedBytes& out) {
  const std::int64_t timestamp = std::clamp<std::int64_t>(batch.max_timestamp(), 0, copy_.now_ms);
  for (; from < end && !copy_.open.empty(); from = from + 1) {
    const auto own = copy_.open.find(batch.producer_id());
    const auto open = copy_.open.extract(own != copy_.open.end() ? own : copy_.open.begin());
    const storage::EndTxnMarker abort{true, open.mapped().coordinator_epoch, timestamp};
    OwnedBytes marker = abort.to_batch(open.key(), open.mapped().epoch);
    wire::set_base_offset(marker, from);
    wire::set_leader_epoch(marker, batch.leader_epoch());
    add_bytes(marker, out);
  }
  while (from < end && !keys_.empty()) {
    wire::BatchBuilder builder({.base_offset = from, .leader_epoch = batch.leader_epoch()});
    add_tombstones(builder, end, timestamp);
    const auto built = builder.build();
    if (!built || builder.record_count() == 0) return;
    add_bytes(*built, out);
    from = builder.next_offset();
  }
}

LinkResult<> MissedDeletions::fill_within(const wire::BatchView& batch, OwnedBytes& out) {
  // An emptied batch may be of an aborted transaction, so its keys also take later offsets.
  const bool may_be_aborted = batch.is_transactional() && batch.record_count() == 0;
  const auto repeated_count =
      may_be_aborted ? std::min(std::ssize(keys_), batch.end_offset() - batch.base_offset()) : 0;
  const std::vector<std::string> repeated(keys_.begin(), keys_.begin() + repeated_count);
  const std::int64_t timestamp = std::clamp<std::int64_t>(batch.max_timestamp(), 0, copy_.now_ms);
  wire::BatchBuilder builder(storage::rewriting_options(batch));
  bool is_whole = true;
  const auto read = visit_records(batch, [&](const wire::RecordView& record) {
    add_tombstones(builder, record.offset, timestamp);
    is_whole = is_whole && builder.copy_at(record.offset, record).has_value();
  });
  add_tombstones(builder, batch.end_offset(), timestamp);
  const auto built = builder.build();
  if (!read || !is_whole || !built) return not_comparable();
  add_bytes(*built, out);
  keys_.insert(keys_.end(), repeated.begin(), repeated.end());
  return {};
}

LinkResult<OwnedBytes> MissedDeletions::fill(ByteView batches, Offset from, Offset end) {
  OwnedBytes out;
  const auto filled = visit_batches(batches, from, [&](const wire::BatchView& batch) -> LinkResult<> {
    fill_before(batch, from, batch.base_offset(), out);
    if (batch.base_offset() >= end) keys_.clear();
    if (batch.is_control() && batch.record_count() == 0 && !copy_.open.empty()) {
      fill_before(batch, batch.last_offset(), batch.end_offset(), out);  // It replaces the emptied marker.
      return {};
    }
    copy_.open.erase(batch.producer_id());  // A marker must not end a later transaction.
    if (!keys_.empty() && !batch.is_control() && batch.record_count() <= batch.last_offset_delta())
      return fill_within(batch, out);
    add_bytes(batch.bytes(), out);
    return {};
  });
  if (!filled) return filled.error();
  return out;
}

}  // namespace muir::server
