#include "storage/log/state/resume_points.h"

#include <array>
#include <map>

#include "storage/disk/atomic_file.h"
#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/state/log_state.h"
#include "wire/record/crc32c.h"

namespace muir::storage {
namespace {

constexpr std::array kPointFields{&ResumePoint::base_offset,
                                  &ResumePoint::end_offset,
                                  &ResumePoint::batch_position,
                                  &ResumePoint::end_position,
                                  &ResumePoint::batch_crc,
                                  &ResumePoint::leader_epoch,
                                  &ResumePoint::offset_entries,
                                  &ResumePoint::last_indexed_offset,
                                  &ResumePoint::time_entries,
                                  &ResumePoint::last_indexed_time,
                                  &ResumePoint::abort_checksum,
                                  &ResumePoint::max_timestamp,
                                  &ResumePoint::offset_of_max_timestamp};
constexpr std::size_t kPointVersionAt = 4, kPointFieldsAt = 8;
constexpr std::size_t kBatchCountAt = kPointFieldsAt + 8 * kPointFields.size(), kPointBatchesAt = kBatchCountAt + 4;
constexpr std::size_t kPointBatchBytes = 32;

// A snapshot has only the last batch of each producer, but a client may repeat five.
void encode_batches(const ProducerState& producers, OwnedBytes& bytes) {
  for (const auto& [id, entry] : producers.producers()) {
    for (const BatchMetadata& batch : entry.batches()) {
      std::byte* const at = &*bytes.insert(bytes.end(), kPointBatchBytes, std::byte{0});
      store_big_endian(at, id.value);
      store_big_endian(at + 8, batch.last_sequence);
      store_big_endian(at + 12, batch.last_offset.value);
      store_big_endian(at + 20, batch.offset_delta);
      store_big_endian(at + 24, batch.timestamp);
    }
  }
  store_big_endian(&bytes[kBatchCountAt],
                   static_cast<std::uint32_t>((bytes.size() - kPointBatchesAt) / kPointBatchBytes));
}

void decode_batches(ByteView bytes, std::vector<ProducerEntry>& producers) {
  std::multimap<std::int64_t, BatchMetadata> batches;
  for (; !bytes.empty(); bytes = bytes.subspan(kPointBatchBytes))
    batches.emplace(
        load_big_endian<std::int64_t>(bytes.data()),
        BatchMetadata{load_big_endian<std::int32_t>(&bytes[8]), load_big_endian<std::int32_t>(&bytes[20]),
                      Offset{load_big_endian<std::int64_t>(&bytes[12])}, load_big_endian<std::int64_t>(&bytes[24])});
  for (ProducerEntry& entry : producers) {
    const ProducerEntry stored = std::exchange(entry, {});
    for (auto [batch, end] = batches.equal_range(stored.producer_id.value); batch != end; batch = batches.erase(batch))
      entry.add_batch(stored.producer_epoch, batch->second);
    entry.producer_id = stored.producer_id;
    entry.producer_epoch = stored.producer_epoch;
    entry.coordinator_epoch = stored.coordinator_epoch;
    entry.last_timestamp = stored.last_timestamp;
    entry.current_txn_first_offset = stored.current_txn_first_offset;
  }
}

OwnedBytes encode_point(const ResumePoint& point, const ProducerState& producers) {
  OwnedBytes bytes(kPointBatchesAt);
  encode_batches(producers, bytes);
  const OwnedBytes snapshot = encode_producer_snapshot(producers);
  bytes.insert(bytes.end(), snapshot.begin(), snapshot.end());
  for (std::size_t i = 0; i < kPointFields.size(); ++i)
    store_big_endian(&bytes[kPointFieldsAt + 8 * i], point.*kPointFields[i]);
  store_big_endian(bytes.data(), wire::crc32c(ByteView(bytes).subspan(kPointVersionAt)));
  return bytes;
}

}  // namespace

std::optional<ResumePoint> ResumePoint::parse(ByteView bytes) {
  if (bytes.size() < kPointBatchesAt || load_big_endian<std::int32_t>(&bytes[kPointVersionAt]) != 0)
    return std::nullopt;
  const std::size_t batch_bytes = load_big_endian<std::uint32_t>(&bytes[kBatchCountAt]) * kPointBatchBytes;
  if (bytes.size() - kPointBatchesAt < batch_bytes) return std::nullopt;
  auto producers = decode_producer_snapshot(bytes.subspan(kPointBatchesAt + batch_bytes));
  if (!producers || load_big_endian<std::uint32_t>(bytes.data()) != wire::crc32c(bytes.subspan(kPointVersionAt)))
    return std::nullopt;
  decode_batches(bytes.subspan(kPointBatchesAt, batch_bytes), *producers);
  ResumePoint point{.producers = std::move(*producers)};
  for (std::size_t i = 0; i < kPointFields.size(); ++i)
    point.*kPointFields[i] = load_big_endian<std::int64_t>(&bytes[kPointFieldsAt + 8 * i]);
  const bool is_possible = 0 <= point.batch_position && point.batch_position < point.end_position &&
                           0 < point.end_offset && 0 <= point.offset_entries && 0 <= point.time_entries;
  return is_possible ? std::optional(std::move(point)) : std::nullopt;
}

// The file is at most about a tenth of the records since the last one.
bool ResumePoints::is_worthwhile() const {
  constexpr std::size_t kProducersPerStep = 4096;
  const Segment& active = *log_.segments.active();
  const std::uint64_t steps = 1 + log_.producers.producers().size() / kProducersPerStep;
  return active.size_bytes() >= active.resume_position_ + steps * log_.config.resume_point_bytes && log_.gaps.empty();
}

Task<Result<ResumePoints::Draft>> ResumePoints::draft() {
  const auto segment = log_.segments.active();
  Draft draft{log_.log_end_offset};
  segment->resume_position_ = segment->size_bytes();
  const auto last = co_await segment->locate(draft.end_offset + -1);
  if (!last || !*last || (*last)->end_position() != segment->size_bytes() || !log_.gaps.empty()) co_return draft;
  const auto spilled = co_await segment->spill_indexes();
  if (!spilled) co_return spilled.error();
  auto& offsets = segment->offset_index_.table();
  auto& times = segment->time_index_.table();
  std::vector<FileHandle*> handles{&offsets.file(), &times.file()};
  if (segment->transaction_index_.size() > 0) handles.push_back(&segment->transaction_index_.file());
  for (FileHandle* const handle : handles) {
    const auto file = co_await handle->get();
    if (!file) co_return file.error();
    draft.indexes.push_back(*file);
  }
  const ResumePoint point{.base_offset = segment->base_offset().value,
                          .end_offset = draft.end_offset.value,
                          .batch_position = (*last)->position,
                          .end_position = segment->size_bytes(),
                          .batch_crc = (*last)->header.crc,
                          .leader_epoch = (*last)->header.leader_epoch.value,
                          .offset_entries = std::ssize(offsets),
                          .last_indexed_offset = segment->offset_index_.last_offset().value,
                          .time_entries = std::ssize(times),
                          .last_indexed_time = segment->time_index_.last().timestamp,
                          .abort_checksum = segment->transaction_index_.checksum(),
                          .max_timestamp = segment->max_timestamp_.timestamp,
                          .offset_of_max_timestamp = segment->max_timestamp_.offset.value};
  draft.bytes = encode_point(point, log_.producers);
  co_return draft;
}

Task<Result<void>> ResumePoints::store(const Draft& draft) {
  if (draft.bytes.empty()) co_return ok();
  for (const FilePtr& index : draft.indexes) {
    const auto synced = co_await index->sync_data();
    if (!synced) co_return synced;
  }
  co_return co_await write_atomically(log_.disk, log_.path(std::string(kResumePointFile)), draft.bytes);
}

// Two logs that have the same batch with the same offset and leader epoch have the same records before it.
Task<std::optional<ResumePoint>> ResumePoints::find_in(std::shared_ptr<Segment> segment) {
  if (segment->size_bytes() < log_.config.resume_point_bytes || !log_.gaps.empty()) co_return std::nullopt;
  constexpr std::uint64_t kFileBytesMax = 256 << 20;
  const auto bytes = co_await read_file(log_.disk, log_.path(std::string(kResumePointFile)), kFileBytesMax);
  if (!bytes || !*bytes) co_return std::nullopt;
  auto point = ResumePoint::parse(**bytes);
  if (!point || point->base_offset != segment->base_offset().value || segment->size_bytes() < point->end_position ||
      point->end_offset <= log_.log_start_offset.value)
    co_return std::nullopt;
  const auto file = co_await segment->file();
  if (!file) co_return std::nullopt;
  const auto header =
      co_await read_header_at(*file, static_cast<std::uint32_t>(point->batch_position), segment->size_bytes());
  if (!header || !*header) co_return std::nullopt;
  const BatchHeader& batch = **header;
  if (batch.crc != point->batch_crc || batch.leader_epoch.value != point->leader_epoch ||
      batch.last_offset().value != point->end_offset - 1 ||
      batch.size_bytes != point->end_position - point->batch_position)
    co_return std::nullopt;
  segment->resume_position_ = static_cast<std::uint32_t>(point->end_position);
  co_return point;
}

void ResumePoints::load_producers(const ResumePoint& point, ProducerState& producers) const {
  producers.clear(Offset{point.end_offset});
  const std::int64_t now_ms = log_.clock.wall_ms();
  for (const ProducerEntry& entry : point.producers)
    producers.load(entry, now_ms, log_.config.producer_id_expiration_ms);
}

Task<bool> ResumePoints::rewind_indexes(const ResumePoint& point, Segment& segment) {
  auto& offsets = segment.offset_index_.table();
  auto& times = segment.time_index_.table();
  if (std::ssize(offsets) < point.offset_entries || std::ssize(times) < point.time_entries) co_return false;
  auto done = co_await offsets.truncate(static_cast<std::size_t>(point.offset_entries));
  if (done) done = co_await times.truncate(static_cast<std::size_t>(point.time_entries));
  if (done) done = co_await segment.transaction_index_.truncate_to(Offset{point.end_offset});
  segment.last_indexed_ = offsets.last().value_or(OffsetPosition{}).position;
  segment.max_timestamp_ = {point.max_timestamp, Offset{point.offset_of_max_timestamp}};
  segment.max_timestamp_is_checked_ = true;
  if (!done || segment.transaction_index_.checksum() != point.abort_checksum) co_return false;
  if (segment.offset_index_.last_offset().value != point.last_indexed_offset) co_return false;
  co_return segment.time_index_.last().timestamp == point.last_indexed_time;
}

}  // namespace muir::storage
