// The records in a Fetch response of a link's source.  Each piece must be one that a segment can index.
#include <cstddef>
#include <cstdint>
#include <limits>

#include "server/broker/links/copying/fetched_batches.h"

using namespace muir;
using namespace muir::server;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ByteView records = std::as_bytes(std::span(data, size));
  CHECK(!contradicts(records, records));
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
