// The responses of OPA and Keycloak, and the token in a forwarded principal.
#include <cstdint>
#include <string>

#include "server/request/authorizers/forwarded_token.h"
#include "server/request/authorizers/keycloak_grants.h"
#include "server/request/authorizers/opa_messages.h"
#include "wire/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir;
  using namespace muir::server;
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const std::string& document :
       {text, R"({"result":)" + text + "}", R"([{"rsname":")" + text + R"("}])",
        R"([{"rsname":"Topic:*","scopes":)" + text + "}]", R"({"e":1,"t":)" + text + "}"}) {
    opa_result(document);
    if (const auto grants = KeycloakGrants::parse(document, "cluster")) {
      grants->find(auth::Operation::READ, {auth::ResourceType::TOPIC, "orders"});
      CHECK(grants->find(auth::Operation::CREATE_TOKENS, {auth::ResourceType::USER, "a"}) !=
            KeycloakGrants::Outcome::granted);
    }
    if (const auto token = decode_forwarded_token(document)) {
      const auto again = decode_forwarded_token(encode_forwarded_token(*token, "alice"));
      CHECK(again != nullptr && again->text == token->text && again->expires_at_ms == token->expires_at_ms);
    }
  }
  return 0;
}
