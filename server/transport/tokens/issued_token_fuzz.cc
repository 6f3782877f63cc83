// Any bytes as a token file, as the claims of a token, and as the response of a token endpoint.
#include <algorithm>
#include <cstdint>
#include <string>

#include "server/transport/tokens/issued_token.h"
#include "wire/base/check.h"
#include "wire/codec/base64.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::server;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const std::string jwt = "e30." + muir::wire::to_base64(muir::as_bytes(R"({"exp":)" + text + "}")) + ".c2ln";
  CHECK(!parse_token_response(400, text, 0));
  for (const TokenResult& token :
       {parse_bearer_token(text, 0), parse_bearer_token(jwt, 0), parse_token_response(200, text, 0),
        parse_token_response(200, R"({"access_token":"a","expires_in":)" + text + "}", 0)}) {
    if (!token) continue;
    CHECK(std::ranges::count(bearer_message(token->text, {}), '\1') == 3);
    CHECK(renewal_delay(token->lifetime.value_or(std::chrono::seconds(0)), {.window_factor = 1}, 0).count() > 0);
  }
  return 0;
}
