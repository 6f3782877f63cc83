#include "server/broker/links/state/state_batch.h"

#include <utility>

#include <fmt/format.h>

#include "server/broker/links/state/record_renaming.h"
#include "wire/codec/reader.h"
#include "wire/record/batch.h"
#include "wire/record/compression.h"
#include "wire/record/legacy_batch.h"
#include "wire/record/legacy_records.h"

namespace muir::server {
namespace {

constexpr std::size_t kBytesPerDecoding = 8 << 20;
constexpr std::int64_t kSourceOffsetMax = std::int64_t{1} << 62;

class StateBatchDecoder {
 public:
  StateBatchDecoder(const LinkNames& names, FollowedTopic topic, const std::atomic<bool>& is_cancelled)
      : names_(names), topic_(topic), is_cancelled_(is_cancelled) {}

  LinkResult<> decode(const wire::BatchWalker::Step& step, StateBatch& batch) {
    if (step.frame.offset.value < 0 || step.frame.offset.value > kSourceOffsetMax)
      return LinkError{"the offset is not valid"};
    batch.identity = load_big_endian<std::int64_t>(step.bytes.data() + wire::kLogOverhead);
    bytes_ += sizeof(StateBatch);
    return step.frame.is_v2() ? decode_current(step.bytes, batch) : decode_legacy(step.bytes, batch);
  }

  std::size_t bytes() const { return bytes_; }

 private:
  LinkResult<> decode_current(ByteView bytes, StateBatch& batch) {
    const auto view = wire::BatchView::parse(bytes);
    if (!view || !view->crc_is_valid() || !view->compression_is_known() || view->last_offset_delta() < 0)
      return LinkError{"it is corrupt"};
    batch.end_offset = view->end_offset().value;
    if (view->is_transactional()) batch.producer_id = view->producer_id().value;
    if (view->record_count() == 0) return {};
    const auto records = decompressor_.read_all(view->compression(), view->records(), StateBatch::kBytesMax);
    if (!records) return LinkError{records.error().message()};
    bytes_ += records->size();
    for (wire::RecordReader reader(*view, *records); reader.has_next(); ++batch.record_count) {
      wire::RecordView record;
      if (const auto read = reader.next(record); !read) return LinkError{read.error().message()};
      if (view->is_control()) {
        add_marker(record, batch);
      } else if (auto added = add(record, view->producer_epoch(), batch); !added) {
        return added;
      }
    }
    return {};
  }

  LinkResult<> decode_legacy(ByteView bytes, StateBatch& batch) {
    const auto view = wire::LegacyBatchView::parse(bytes);
    if (!view || !view->crc_is_valid()) return LinkError{"it is corrupt"};
    const auto records = legacy_.read(*view, kStateValueBytesMax);
    if (!records) return LinkError{records.error().message()};
    bytes_ += legacy_.messages().size();
    batch.end_offset = view->last_offset().value + 1;
    batch.record_count = std::ssize(*records);
    for (const wire::RecordView& record : *records) {
      if (auto added = add(record, wire::kNoProducerEpoch, batch); !added) return added;
    }
    return {};
  }

  // The key has a version and a type: 0 aborts, 1 commits (KIP-98).
  static void add_marker(const wire::RecordView& record, StateBatch& batch) {
    wire::Reader key(record.key.value_or(ByteView()));
    key.read_int16();
    const std::uint16_t type = key.read_uint16();
    if (key.ok() && type <= 1) batch.is_commit = type == 1;
  }

  LinkResult<> add(const wire::RecordView& record, std::int16_t producer_epoch, StateBatch& batch) {
    if (is_cancelled_) return LinkError{"the work was interrupted"};
    if (topic_ == FollowedTopic::groups && names_.infers_groups()) {
      if (auto added = add(other_offset_of(names_, record), batch); !added) return added;
    }
    return add(rename_state_record(names_, topic_, record, {ProducerId{batch.producer_id}, producer_epoch}), batch);
  }

  LinkResult<> add(std::optional<StateChange> change, StateBatch& batch) {
    if (!change) return {};
    const std::size_t size = entry_bytes(change->key, change->entry ? change->entry->value : std::string_view());
    bytes_ += size;
    batch.bytes += size;
    if (batch.bytes > StateBatch::kBytesMax) return LinkError{"it has too many records"};
    batch.changes.push_back(std::move(*change));
    return {};
  }

  const LinkNames& names_;
  const FollowedTopic topic_;
  const std::atomic<bool>& is_cancelled_;
  wire::Decompressor decompressor_;
  wire::LegacyRecordReader legacy_;
  std::size_t bytes_ = 0;
};

}  // namespace

LinkResult<std::vector<StateBatch>> decode_state_batches(const LinkNames& names, FollowedTopic topic, ByteView batches,
                                                         const std::atomic<bool>& is_cancelled) {
  StateBatchDecoder decoder(names, topic, is_cancelled);
  std::vector<StateBatch> decoded;
  for (wire::BatchWalker walker(batches); decoder.bytes() < kBytesPerDecoding;) {
    const auto step = walker.next();
    if (!step) return LinkError{step.error().message()};
    if (!*step) break;
    const auto done = decoder.decode(**step, decoded.emplace_back());
    if (!done)
      return LinkError{fmt::format("the batch at offset {}: {}", (*step)->frame.offset.value, done.error().message)};
  }
  return decoded;
}

Task<void> apply_state_batch(StateBatch& batch, StateSection& section, TurnBudget& budget) {
  constexpr std::size_t kChangeMicroseconds = 4;
  for (StateChange& change : batch.changes) {
    section.apply(std::move(change));
    if (budget.is_spent(kChangeMicroseconds)) co_await budget.next();
  }
  if (batch.is_commit) co_await section.end_transaction(batch.producer_id, *batch.is_commit);
  if (budget.is_spent(1)) co_await budget.next();
}

}  // namespace muir::server
