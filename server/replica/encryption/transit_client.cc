#include "server/replica/encryption/transit_client.h"

#include <fmt/format.h>

namespace muir::server {
namespace {

TransitError transit_failure(std::string message) { return {TransitError::Kind::failed, std::move(message)}; }

// A valid ciphertext needs no escapes.
std::string body_with(const std::string& ciphertext) {
  return fmt::format(R"({{"ciphertext":"{}"}})", transit_version_of(ciphertext) == 0 ? "" : ciphertext);
}

TransitResult<std::string> ciphertext_of(const TransitResult<TransitResponse>& response) {
  if (!response) return response.error();
  if (response->ciphertext.empty()) return transit_failure("the response of the transit engine has no ciphertext");
  return response->ciphertext;
}

}  // namespace

TransitResult<std::string> TransitClient::generate(const std::string& tenant, const std::stop_token& stop) {
  return ciphertext_of(call("datakey/wrapped", tenant, R"({"bits":256})", stop));
}

TransitResult<std::string> TransitClient::rewrap(const std::string& tenant, const std::string& ciphertext,
                                                 const std::stop_token& stop) {
  return ciphertext_of(call("rewrap", tenant, body_with(ciphertext), stop));
}

TransitResult<storage::TenantKeyPtr> TransitClient::decrypt(const std::string& tenant, const std::string& ciphertext,
                                                            const std::stop_token& stop) {
  const auto response = call("decrypt", tenant, body_with(ciphertext), stop);
  if (!response) return response.error();
  if (!response->plaintext) return transit_failure("the response of the transit engine has no key of 256 bits");
  return response->plaintext;
}

TransitResult<TransitResponse> TransitClient::call(std::string_view operation, const std::string& tenant,
                                                   const std::string& body, const std::stop_token& stop) {
  const std::string url = fmt::format("{}/{}/{}{}", settings_.url, operation, settings_.key_prefix, tenant);
  TransitResult<TransitResponse> response = transit_failure("the server does not respond to other requests");
  if (++calls_ <= kCallsToSilentServerMax || !session_.is_silent()) response = session_.post(url, body, stop);
  --calls_;
  if (response) return response;
  return TransitError{response.error().kind, fmt::format("{}: {}", url, response.error().message)};
}

}  // namespace muir::server
