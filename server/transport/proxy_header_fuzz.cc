#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "server/transport/proxy_header.h"
#include "wire/base/check.h"

namespace muir::server {
namespace {

void check(ByteView bytes) {
  const auto parsed = parse_proxy_header(bytes);
  if (!parsed) return;
  if (!*parsed) {
    CHECK(bytes.size() < ProxyHeader::kBytesMax);
    return;
  }
  const ProxyHeader& header = **parsed;
  CHECK(header.size > 0 && header.size <= bytes.size());
  const auto shorter = parse_proxy_header(bytes.first(header.size - 1));
  CHECK(shorter && !*shorter);
  if (!header.client) return;
  const auto again = parse_proxy_header(encode_proxy_header(*header.client, {"192.0.2.1", 9092}));
  CHECK(again && *again && (*again)->client);
  CHECK((*again)->client->host == header.client->host && (*again)->client->port == header.client->port);
}

}  // namespace
}  // namespace muir::server

// Parses the input as it is, and after the beginning of each version.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace std::string_view_literals;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  for (const auto start : {""sv, "PROXY TCP4 10.0.0.1 10.0.0."sv, "PROXY TCP6 "sv, "\r\n\r\n\0\r\nQUIT\n"sv}) {
    const std::string bytes = std::string(start).append(input);
    muir::server::check(muir::as_bytes(bytes));
  }
  return 0;
}
