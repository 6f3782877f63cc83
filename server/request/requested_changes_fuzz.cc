// Describes any bytes as a request that changes something, and as its response.
#include <algorithm>
#include <cstdint>

#include "server/request/requested_changes.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir;
  constexpr std::size_t kHeadBytes = 3;  // The API key, the version, and the size of the request.
  if (size < kHeadBytes) return 0;
  const ByteView bytes = as_bytes(std::string_view(reinterpret_cast<const char*>(data), size)).subspan(kHeadBytes);
  const std::size_t request_size = std::min<std::size_t>(data[2], bytes.size());
  server::visit_changes(
      {static_cast<wire::ApiKey>(data[0]), data[1], bytes.first(request_size), bytes.subspan(request_size), 1 << 20},
      [](const server::RequestedChange&) {});
  return 0;
}
