#include "server/broker/share/dead_letter_batch.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "wire/record/batch_builder.h"
#include "wire/record/legacy_records.h"

namespace muir::server {
namespace {

constexpr std::size_t kDecompressedBytesMax = std::size_t{32} << 20;

// Finds records in consecutive batches by ascending offsets.  Decompresses only the batches that are needed.
class Originals {
 public:
  explicit Originals(ByteView batches) : walker_(batches) {}

  // Moves to the first batch that ends after `offset`.  Returns false if there is none.
  bool seek(Offset offset) {
    if (offset <= last_offset_) return true;
    for (;;) {
      const auto step = walker_.next();
      if (!step || !*step) return false;
      const auto batch = wire::BatchView::parse((*step)->bytes);
      last_offset_ = batch ? batch->last_offset() : (*step)->frame.offset;
      if (last_offset_ < offset) continue;
      records_.clear();
      if (batch) read(*batch);
      if (!batch) read_legacy((*step)->bytes);
      return true;
    }
  }

  // Returns a record of the current batch, which is valid until the next seek(), or null.
  const wire::RecordView* find(Offset offset) const {
    const auto found = std::ranges::lower_bound(records_, offset, {}, &wire::RecordView::offset);
    return found != records_.end() && found->offset == offset ? &*found : nullptr;
  }

 private:
  void read(const wire::BatchView& batch) {
    if (batch.is_control() || !batch.compression_is_known()) return;
    const auto plain = decompressor_.read_all(batch.compression(), batch.records(), kDecompressedBytesMax);
    if (!plain) return;
    wire::RecordReader reader(batch, *plain);
    for (wire::RecordView record; reader.has_next() && reader.next(record);) records_.push_back(record);
  }

  void read_legacy(ByteView bytes) {
    const auto message = wire::LegacyBatchView::parse(bytes);
    if (!message) return;
    const auto records = legacy_.read(*message, kDecompressedBytesMax);
    if (records) records_.assign(records->begin(), records->end());
  }

  wire::BatchWalker walker_;
  wire::Decompressor decompressor_;
  wire::LegacyRecordReader legacy_;
  Offset last_offset_ = kNoOffset;
  std::vector<wire::RecordView> records_;
};

// Collects dead letters in a batch of limited size.
class LetterBuilder {
 public:
  LetterBuilder(const DeadLetterOrigin& origin, std::size_t bytes_max, std::int64_t timestamp)
      : origin_(origin), bytes_max_(bytes_max), timestamp_(timestamp) {}

  // Returns false if the batch is full.  The first letter always fits.
  bool add(const DeadLetters& letters, Offset offset, const wire::RecordView* original) {
    const std::string offset_text = std::to_string(offset.value);
    const std::string count_text = std::to_string(letters.delivery_count);
    const std::string_view why =
        letters.is_rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
    const std::array<wire::RecordHeader, 6> headers{{{"__dlq.errors.topic", as_bytes(origin_.topic)},
                                                     {"__dlq.errors.partition", as_bytes(partition_text_)},
                                                     {"__dlq.errors.offset", as_bytes(offset_text)},
                                                     {"__dlq.errors.group", as_bytes(origin_.group_id)},
                                                     {"__dlq.errors.delivery.count", as_bytes(count_text)},
                                                     {"__dlq.errors.message", as_bytes(why)}}};
    const wire::NewRecord without_copy{timestamp_, {}, {}, headers};
    wire::NewRecord record = without_copy;
    if (original != nullptr) record = {timestamp_, original->key, original->value, headers};
    if (builder_.size_bytes() + builder_.size_with(record) <= bytes_max_) return builder_.append(record).has_value();
    return is_empty() && builder_.append(without_copy).has_value();
  }

  bool is_empty() const { return builder_.record_count() == 0; }
  OwnedBytes build() const { return builder_.build().value(); }

 private:
  const DeadLetterOrigin& origin_;
  const std::string partition_text_ = std::to_string(origin_.partition.value);
  const std::size_t bytes_max_;
  const std::int64_t timestamp_;
  wire::BatchBuilder builder_{wire::BatchOptions{}};
};

}  // namespace

DeadLetterBatch make_dead_letter_batch(const DeadLetterOrigin& origin, std::span<const DeadLetters> letters,
                                       ByteView originals, std::size_t bytes_max, std::int64_t timestamp) {
  LetterBuilder builder(origin, bytes_max, timestamp);
  Originals source(originals);
  const bool copies = source.seek(letters.front().offsets.first);
  for (const DeadLetters& some : letters) {
    for (Offset offset = some.offsets.first; offset < some.offsets.end; ++offset) {
      if (copies && !source.seek(offset)) return {builder.build(), offset};
      if (!builder.add(some, offset, source.find(offset))) return {builder.build(), offset};
    }
  }
  return {builder.build(), letters.back().offsets.end};
}

}  // namespace muir::server
