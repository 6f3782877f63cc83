#include "storage/objects/remote_segment_reader.h"

#include <algorithm>

#include "storage/encryption/errc.h"
#include "storage/encryption/log_cipher.h"
#include "storage/log/files/errc.h"
#include "storage/log/segment/offset_index.h"
#include "storage/log/segment/record_search.h"
#include "storage/log/segment/time_index.h"
#include "storage/objects/object_names.h"

namespace muir::storage {
namespace {

constexpr std::size_t kScanBytesMax = 4 << 20;

// The entries of an offset or time index.  Damage may leave them in any order.
template <class Entry>
struct RemoteIndex {
  ByteView bytes;
  Offset base_offset;

  std::size_t size() const { return bytes.size() / Entry::kBytes; }
  Entry operator[](std::size_t slot) const { return Entry::decode(bytes.data() + slot * Entry::kBytes, base_offset); }

  template <class Predicate>
  std::size_t count_before(Predicate is_before) const {
    std::size_t low = 0;
    for (std::size_t high = size(); low < high;) {
      const std::size_t middle = (low + high) / 2;
      if (!Entry::is_unused(bytes.subspan(middle * Entry::kBytes, Entry::kBytes)) && is_before((*this)[middle])) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
};

}  // namespace

RemoteSegmentReader::RemoteSegmentReader(SegmentCaches& caches, TransferBuffers& buffers, SegmentCaches::Stored stored,
                                         const RemoteSegment& segment, const RemoteRange& range, std::size_t read_bytes)
    : caches_(caches),
      stored_(std::move(stored)),
      segment_(segment),
      range_(range),
      window_(segment, buffers, caches.reader_of(stored_), read_bytes, kScanBytesMax) {}

StoreResult<RemoteBatches> RemoteSegmentReader::read(const std::optional<BatchPlace>& start, std::size_t bytes_max,
                                                     bool wants_aborted_bound) {
  if (start) window_.move_to(*start);
  const Found found = start ? scan_to(range_.from) : seek(range_.from);
  if (!found) return found.error();
  RemoteBatches batches;
  if (wants_aborted_bound) batches.aborted_bound = range_.from;
  batches.is_past_last_batch = !*found || (*found)->base_offset >= range_.upper_bound;
  if (batches.is_past_last_batch) return batches;
  const BatchHeader& first = **found;
  if (first.last_offset() >= range_.upper_bound) return batches;
  if (first.size_bytes > range_.bytes_max && !range_.at_least_one_batch) return batches;

  bytes_max = std::max<std::size_t>(bytes_max, first.size_bytes);
  const std::size_t begin = place().position;
  auto records = collect(first, bytes_max);
  if (!records) return records.error();
  batches.records = std::move(*records);
  caches_.release(*stored_, begin, place().position);
  if (wants_aborted_bound) {
    const auto bound = aborted_bound(begin + bytes_max);
    if (!bound) return bound.error();
    batches.aborted_bound = *bound;
  }
  return batches;
}

StoreResult<std::optional<RemoteTimestamp>> RemoteSegmentReader::find(std::int64_t timestamp,
                                                                      wire::DecompressionLimits limits) {
  for (Found found = seek_time(timestamp);; found = scan_to(range_.from)) {
    if (!found) return found.error();
    if (!*found || (*found)->base_offset >= range_.upper_bound) break;
    const BatchHeader& header = **found;
    if (header.max_timestamp >= timestamp) {
      const auto plain = decrypt(window_.hold(header.size_bytes)->first(header.size_bytes));
      if (!plain) return plain.error();
      const auto record = first_record_at_or_after(*plain, timestamp, range_.from, limits);
      if (!record) return damaged_object("failed to read the records of a batch: " + record.error().message());
      if (*record && (*record)->offset >= range_.upper_bound) break;
      if (*record) return std::optional(RemoteTimestamp{(*record)->timestamp, (*record)->offset, header.leader_epoch});
    }
    window_.pass(header);
  }
  return std::optional<RemoteTimestamp>();
}

// Moves to an intact batch that begins before `offset`, or to the start.  After a wrong entry it tries earlier ones.
StoreResult<> RemoteSegmentReader::move_before(Offset offset) {
  if (offset > segment_.start_offset) {
    const auto bytes = caches_.index(stored_, IndexPart::offset);
    if (!bytes) return bytes.error();
    const RemoteIndex<OffsetPosition> index{**bytes, segment_.start_offset};
    const std::size_t count =
        index.count_before([offset](const OffsetPosition& entry) { return entry.offset < offset; });
    for (std::size_t back = 1; back <= count; back *= 2) {
      window_.move_to({index[count - back].position, segment_.start_offset});
      const auto batch = window_.peek();
      if (!batch && batch.error().kind != StoreError::Kind::damaged) return batch.error();
      if (batch && batch->header.base_offset < offset) return {};
    }
  }
  window_.move_to({0, segment_.start_offset});
  return {};
}

// Moves forward to the first batch that ends at or after `offset`, which is then in the window.
RemoteSegmentReader::Found RemoteSegmentReader::scan_to(Offset offset) {
  while (!window_.is_at_end()) {
    const auto batch = window_.peek();
    if (!batch && batch.error().kind == StoreError::Kind::damaged && window_.pass_damaged(offset)) continue;
    if (!batch) return batch.error();
    if (batch->header.last_offset() >= offset) return std::optional(batch->header);
    window_.pass(batch->header);
  }
  return std::optional<BatchHeader>();
}

RemoteSegmentReader::Found RemoteSegmentReader::seek(Offset offset) {
  if (const auto moved = move_before(offset); !moved) return moved.error();
  return scan_to(offset);
}

RemoteSegmentReader::Found RemoteSegmentReader::seek_time(std::int64_t timestamp) {
  const auto bytes = caches_.index(stored_, IndexPart::time);
  if (!bytes) return bytes.error();
  const RemoteIndex<TimestampOffset> index{**bytes, segment_.start_offset};
  const std::size_t count =
      index.count_before([timestamp](const TimestampOffset& entry) { return entry.timestamp < timestamp; });
  if (count > 0 && index[count - 1].offset > range_.from) {
    Found found = seek(index[count - 1].offset);
    if (!found || (*found && (*found)->max_timestamp == index[count - 1].timestamp)) return found;
  }
  return seek(range_.from);
}

// Returns `first` and the batches behind it that are intact, in the range, and encrypted like it.
StoreResult<FileSlice> RemoteSegmentReader::collect(const BatchHeader& first, std::size_t bytes_max) {
  auto held = window_.hold(bytes_max);
  if (!held) held = window_.hold(first.size_bytes);  // The next read reports the failure.
  std::byte* const start = held->data();
  const bool is_encrypted = is_encrypted_batch(*held);
  std::size_t size = first.size_bytes;
  window_.pass(first);
  while (const auto batch = window_.peek_buffered()) {
    if (size + batch->bytes.size() > bytes_max || batch->header.last_offset() >= range_.upper_bound) break;
    if (is_encrypted_batch(batch->bytes) != is_encrypted) break;
    size += batch->bytes.size();
    window_.pass(batch->header);
  }
  const auto plain =
      is_encrypted && range_.skips_decryption ? StoreResult<ByteView>(ByteView(start, size)) : decrypt({start, size});
  if (!plain) return plain.error();
  return FileSlice{window_.buffer(), static_cast<std::uint64_t>(start - window_.buffer()->bytes().data()),
                   plain->size()};
}

// The replica's own plain_end_offset does not apply: another replica may have begun to encrypt later.
StoreResult<ByteView> RemoteSegmentReader::decrypt(MutableByteView batches) const {
  if (!is_encrypted_batch(batches)) {
    const auto custom = CustomMetadata::decode(segment_.custom_metadata);
    if (!custom) return damaged_object("the custom metadata is malformed");
    if (custom->is_encrypted_at_rest || (range_.cipher && !range_.cipher->slot()->allows_old_plaintext())) {
      return damaged_object("an encrypted log has a plain batch");
    }
    return ByteView(batches);
  }
  if (!range_.cipher)
    return StoreError{StoreError::Kind::no_key, "the segment is encrypted at rest, and the log has no key"};
  const auto plain = range_.cipher->decrypt_remote(batches);
  if (plain) return *plain;
  return StoreError{is_key_unavailable(plain.error()) ? StoreError::Kind::no_key : StoreError::Kind::damaged,
                    plain.error().message()};
}

// Kafka takes the first entry of the index behind the fetched bytes.  The end of the records is enough for a consumer,
// so a full cache does not load the index for each read.
StoreResult<Offset> RemoteSegmentReader::aborted_bound(std::size_t position) {
  if (position >= stored_->size_bytes()) return segment_.end_offset();
  const auto bytes = caches_.index(stored_, IndexPart::offset, FairCache::OnMiss::load_if_room);
  if (!bytes) return bytes.error();
  if (*bytes == nullptr) return place().previous_end;
  const RemoteIndex<OffsetPosition> index{**bytes, segment_.start_offset};
  const std::size_t slot =
      index.count_before([position](const OffsetPosition& entry) { return entry.position < position; });
  if (slot == index.size()) return segment_.end_offset();
  return std::clamp(index[slot].offset, place().previous_end, segment_.end_offset());
}

}  // namespace muir::storage
