// Any bytes are safe after the beginning of an encrypted object, and give nothing without its key.
// fuzz runs: 20000
#include <cstdlib>

#include "server/config/tiering/sealed_state.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text = "muir-sealed-1\n" + std::string(data, data + size);
  const muir::ByteView bytes = muir::as_bytes(text);
  if (muir::server::unseal_state({bytes.begin(), bytes.end()}, {})) std::abort();
  return 0;
}
