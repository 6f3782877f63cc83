// Any bytes in any pieces as the first request of a connection: it never takes more than has arrived.
#include <algorithm>

#include "server/admin/registry/registry_http.h"
#include "wire/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr const char* kBeginnings[] = {"GET /", "PUT /a HTTP/1.1\r\nContent-Length: ",
                                         "PUT /a HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n"};
  if (size < 2) return 0;
  const std::string text = kBeginnings[data[0] % 3] + std::string(data + 2, data + size);
  const auto session = muir::server::RegistryHttp().open();
  for (std::size_t arrived = 0, taken = 0; taken == 0 && arrived < text.size();) {
    arrived = std::min(arrived + 1 + data[1], text.size());
    taken = session->receive(muir::as_bytes(text).first(arrived), 1000);
    CHECK(taken <= arrived);
  }
  return 0;
}
