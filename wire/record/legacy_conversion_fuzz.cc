// Any bytes as the messages of an old producer, and as stored batches.  What is converted can be converted back.

#include <cstddef>
#include <cstdint>

#include "wire/base/check.h"
#include "wire/record/legacy_batch.h"
#include "wire/record/legacy_conversion.h"

using namespace muir;
using namespace muir::wire;

namespace {

constexpr std::size_t kDecompressedBytesMax = 1 << 20;

// Otherwise nearly all inputs would end at the first CRC.
void correct_checksums(OwnedBytes& bytes) {
  for (std::size_t at = 0;;) {
    const auto message = LegacyBatchView::parse(ByteView(bytes).subspan(at));
    if (!message) return;
    store_big_endian(bytes.data() + at + kLogOverhead, legacy_crc(message->bytes().subspan(kBatchMagicAt)));
    at += message->size_bytes();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto* const begin = reinterpret_cast<const std::byte*>(data);
  OwnedBytes bytes(begin, begin + size);
  correct_checksums(bytes);
  const auto batch = to_current_format(bytes, kDecompressedBytesMax);
  for (const std::int8_t magic : {std::int8_t{0}, std::int8_t{1}}) {
    static_cast<void>(to_old_format(bytes, magic, Offset{1}, kDecompressedBytesMax));
    if (!batch) continue;
    const auto back = to_old_format(*batch, magic, Offset{0}, kDecompressedBytesMax);
    CHECK(back && back->records == static_cast<std::uint64_t>(BatchView::parse(*batch)->record_count()));
    CHECK(to_current_format(back->bytes, 2 * kDecompressedBytesMax));
  }
  return 0;
}
