#include "storage/log/batches/batch_header.h"

#include <array>

#include "storage/encryption/encrypted_batch.h"
#include "wire/base/check.h"
#include "wire/record/batch_builder.h"
#include "wire/record/record.h"

namespace muir::storage {
namespace {

constexpr std::int16_t kAbort = 0;
constexpr std::int16_t kCommit = 1;

}  // namespace

// The key of a control record is int16 version, int16 type; a marker's value int16 version, int32 coordinator epoch.
std::optional<EndTxnMarker> EndTxnMarker::of(const wire::BatchView& batch) {
  ByteView records = batch.records();
  if (is_encrypted_batch(batch.bytes())) {
    records = records.first(records.size() - kEncryptionTrailerBytes);  // Markers are only authenticated.
  } else if (batch.compression() != wire::CompressionType::none) {
    return std::nullopt;  // Nobody compresses a marker.
  }
  wire::RecordReader reader(batch, records);
  wire::RecordView record;
  if (!reader.has_next() || !reader.next(record)) return std::nullopt;
  if (!record.key || !record.value) return std::nullopt;
  if (record.key->size() < 4 || record.value->size() < 6) return std::nullopt;
  const auto type = load_big_endian<std::int16_t>(record.key->data() + 2);
  if (type != kAbort && type != kCommit) return std::nullopt;
  return EndTxnMarker{type == kAbort, load_big_endian<std::int32_t>(record.value->data() + 2), record.timestamp};
}

OwnedBytes EndTxnMarker::to_batch(ProducerId producer_id, std::int16_t producer_epoch) const {
  std::array<std::byte, 4> key{};
  std::array<std::byte, 6> value{};
  store_big_endian<std::int16_t>(key.data() + 2, is_abort ? kAbort : kCommit);
  store_big_endian<std::int32_t>(value.data() + 2, coordinator_epoch);
  wire::BatchBuilder builder(
      {.producer_id = producer_id, .producer_epoch = producer_epoch, .is_transactional = true, .is_control = true});
  CHECK(builder.append({timestamp, ByteView(key), ByteView(value), {}}));
  return builder.build().value();
}

}  // namespace muir::storage
