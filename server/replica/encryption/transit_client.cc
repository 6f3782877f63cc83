#include "server/replica/encryption/transit_client.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/config_text.h"
#include "server/runtime/http/url_fetch.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

constexpr std::size_t kResponseBytesMax = 64 << 10;
constexpr std::size_t kTokenBytesMax = 8 << 10;

TransitError transit_failure(std::string message) { return {TransitError::Kind::failed, std::move(message)}; }

TransitResult<std::string> read_token(const TransitSettings& settings) {
  const auto text = read_named_file(settings.token_file, settings.timeout);
  if (!text) return transit_failure(text.error().message);
  const std::string_view token = trim(*text);
  const bool is_one_word = std::ranges::all_of(token, [](char letter) { return letter > ' ' && letter <= '~'; });
  if (token.empty() || token.size() > kTokenBytesMax || !is_one_word)
    return transit_failure(fmt::format("the content of {} is not a token", settings.token_file));
  return std::string(token);
}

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
  if (++calls_ <= kCallsToSilentServerMax || !is_silent_) response = post(url, body, stop);
  --calls_;
  if (response) return response;
  return TransitError{response.error().kind, fmt::format("{}: {}", url, response.error().message)};
}

TransitResult<TransitResponse> TransitClient::post(const std::string& url, const std::string& body,
                                                   const std::stop_token& stop) {
  const auto token = read_token(settings_);
  if (!token) return token.error();
  const HttpCall request{.deadline = std::chrono::steady_clock::now() + settings_.timeout,
                         .response_bytes_max = kResponseBytesMax,
                         .headers = fmt::format("X-Vault-Token: {}\r\nX-Vault-Request: true\r\n", *token),
                         .content_type = kJsonContent,
                         .body = as_bytes(body),
                         .stop = stop,
                         .ca_file = settings_.ca_file};
  const auto response = call_url(url, request);
  is_silent_ = !response && std::chrono::steady_clock::now() >= request.deadline;
  if (!response) return transit_failure(response.error().message);
  return parse_transit_response(response->status, response->body);
}

}  // namespace muir::server
