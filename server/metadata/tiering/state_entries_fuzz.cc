// The input is the part that the checksum covers.  What is accepted is encoded as the same bytes.
#include "server/metadata/tiering/state_entries.h"
#include "wire/base/check.h"
#include "wire/record/crc32c.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using muir::server::StateEntries;
  const muir::ByteView body = std::as_bytes(std::span(data, size));
  std::ignore = StateEntries::parse(body);
  muir::OwnedBytes bytes = StateEntries().encode();
  muir::store_big_endian(&bytes[bytes.size() - 4], muir::wire::crc32c(body));
  bytes.insert(bytes.end() - 4, body.begin(), body.end());
  if (const auto entries = StateEntries::parse(bytes)) CHECK(entries->encode() == bytes);
  return 0;
}
