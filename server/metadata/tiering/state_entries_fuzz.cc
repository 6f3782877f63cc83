// The input is the part that the checksum covers.  What is accepted is encoded as the same bytes.  It is also
// the end of the name of a piece.
#include "server/metadata/tiering/log_pieces.h"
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
  const std::string name = "pieces/AAAAAAAAAAAAAAAAAAAAAQ/" + std::string(muir::as_text(body));
  muir::server::PieceChains all;
  all.add(name);
  for (const auto& [key, chains] : all) CHECK(chains.front().name_of(chains.front().pieces.front()) == name);
  return 0;
}
