// The records in a Fetch response of a link's source.  Each piece must be one that a segment can index.
#include <cstddef>
#include <cstdint>
#include <limits>

#include "server/broker/links/copying/fetched_batches.h"
#include "server/broker/links/copying/missed_deletions.h"
#include "wire/record/crc32c.h"

using namespace muir;
using namespace muir::server;

// The bytes are one batch, with the right length and CRC.  The copy has a key that it lacks.
static void fill_free_offsets(OwnedBytes source) {
  if (source.size() < wire::kBatchHeaderBytes) return;
  store_big_endian(source.data() + 8, static_cast<std::int32_t>(source.size() - wire::kLogOverhead));
  store_big_endian(source.data() + 17, wire::crc32c(ByteView(source).subspan(21)));
  wire::BatchBuilder copy({});
  CHECK(copy.append({.key = as_bytes("deleted"), .value = as_bytes("value")}));
  MissedDeletions missed({.end = Offset{1}, .open = {{ProducerId{0}, {Offset{0}}}}, .batch_bytes_max = 1 << 16});
  Offset end{0}, read{0};
  if (!missed.read_source(source, end)) return;
  missed.end_source(0);
  CHECK(missed.read_copy(*copy.build(), read));
  missed.end_copy();
  static_cast<void>(missed.fill(source, Offset{1}, end));
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ByteView records = std::as_bytes(std::span(data, size));
  CHECK(!contradicts(records, records));
  fill_free_offsets({records.begin(), records.end()});
  for (Offset from{1};;) {
    const auto piece = take_piece(records, from);
    if (!piece || piece->bytes.empty()) return 0;
    CHECK(Offset{0} <= piece->begin && piece->begin < piece->end && from < piece->end);
    CHECK(piece->end - piece->begin - 1 <= std::numeric_limits<std::int32_t>::max());
    CHECK(piece->bytes.data() + piece->bytes.size() == records.data());
    static_cast<void>(contradicts(records, piece->bytes));
    from = piece->end;
  }
}
