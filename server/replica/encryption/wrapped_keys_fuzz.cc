// Any bytes as a file of wrapped keys, as one ciphertext in it, and as a response of the transit engine.
#include <cstdint>
#include <string>

#include "server/replica/encryption/transit_response.h"
#include "server/replica/encryption/wrapped_keys.h"
#include "wire/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::server;
  static const auto key = muir::storage::TenantKey::parse(std::string(64, '1'));
  const std::string text(reinterpret_cast<const char*>(data), size);
  WrappedKeys keys = parse_wrapped_keys(text);
  for (const std::string& body : {text, R"({"data":{"ciphertext":"vault:v)" + text + R"("}})"}) {
    CHECK(!parse_transit_response(400, body));
    const std::string ciphertext = parse_transit_response(200, body).value().ciphertext;
    if (!ciphertext.empty()) keys.insert({"transit", key->id(), ciphertext});
  }
  const auto login = parse_transit_response(200, R"({"auth":{"lease_duration":)" + text + "}}").value();
  CHECK(login.lease.count() >= 0 && (login.token.empty() || is_transit_secret(login.token)));
  CHECK(parse_wrapped_keys(format_wrapped_keys(keys)) == keys);
  keys.insert({key->id(), "other", text});
  CHECK(with_earlier_keys(*key, keys)->has_same_keys(*key));
  return 0;
}
