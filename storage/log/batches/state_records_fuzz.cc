// The batches of a system topic, as another cluster may send them.  They are read as they are, and with valid framing.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "storage/log/batches/state_records.h"

using namespace muir;

namespace {

void read_state_records(ByteView batches) {
  constexpr std::size_t kBytesMax = 1 << 12;
  storage::StateRecords records(batches, kBytesMax);
  OwnedBytes copied;
  while (const wire::RecordView* const record = records.next()) {
    for (const ByteView part : {record->key.value_or(ByteView()), record->value.value_or(ByteView())})
      copied.insert(copied.end(), part.begin(), part.end());
  }
  CHECK(copied.size() <= kBytesMax + std::max(kBytesMax, batches.size()));
  const auto first = wire::BatchView::parse(batches);
  if (first && !first->crc_is_valid()) CHECK(records.error() && copied.empty() && records.end_offset() == kNoOffset);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kLengthAt = 8, kLengthEnd = 12, kMagicAt = 16, kCrcAt = 17, kHeaderBytes = 61;
  const ByteView input = std::as_bytes(std::span(data, size));
  read_state_records(input);

  OwnedBytes framed(input.begin(), input.end());
  framed.resize(std::max(size, kHeaderBytes));
  store_big_endian(framed.data() + kLengthAt, static_cast<std::uint32_t>(framed.size() - kLengthEnd));
  framed[kMagicAt] = std::byte{2};
  const auto batch = wire::BatchView::parse(framed);
  if (!batch) return 0;
  store_big_endian(framed.data() + kCrcAt, batch->computed_crc());
  OwnedBytes twice = framed;
  twice.insert(twice.end(), framed.begin(), framed.end());
  read_state_records(twice);
  return 0;
}
