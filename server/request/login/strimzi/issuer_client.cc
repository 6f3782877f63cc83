#include "server/request/login/strimzi/issuer_client.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "auth/claims/claim_values.h"
#include "auth/tls/stores/trusted_pem.h"
#include "server/config/files/config_text.h"
#include "server/runtime/http/http_text.h"
#include "server/runtime/http/url_fetch.h"
#include "wire/base/read_file.h"
#include "wire/base/stoppable_sleep.h"

namespace muir::server {
namespace {

constexpr std::size_t kIssuerResponseBytesMax = 1 << 20;

// Leaves out the query of the URL, which may have a secret.
TokenFailure failure_at(std::string_view url, std::string_view why, bool is_retriable = true) {
  return {fmt::format("{}: {}", url.substr(0, url.find('?')), why), is_retriable};
}

bool is_rejection(int status) { return status == 400 || status == 401 || status == 403; }

std::string bearer_header(std::string_view token) { return fmt::format("Authorization: Bearer {}\r\n", token); }

}  // namespace

bool is_token_text(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

TokenResult<std::string> IssuerClient::trusted_pem() {
  const std::lock_guard lock(mutex_);
  if (!trusted_pem_) {
    auto read = auth::read_trusted_pem(settings_.http.truststore);
    if (!read) return TokenFailure{"oauth.ssl.truststore: " + read.error().message, true};
    trusted_pem_ = std::move(*read);
  }
  return *trusted_pem_;
}

// The file is read for each request, because Kubernetes replaces it.
TokenResult<std::string> IssuerClient::own_authorization() const {
  const StrimziHandlerSettings::Credentials& own = settings_.credentials;
  // The library sends this word for a missing secret.
  if (own.client_id) return basic_authorization(*own.client_id, own.client_secret.value_or("null"));
  if (!own.token && !own.token_file) return std::string();
  const FileText token = own.token_file ? read_named_file(*own.token_file) : FileText(*own.token);
  if (!token) return TokenFailure{"oauth.server.bearer.token.location: " + token.error().message, true};
  if (!is_token_text(trim(*token)))
    return TokenFailure{"oauth.server.bearer.token must be printable ASCII without blanks", true};
  return bearer_header(trim(*token));
}

TokenResult<void> IssuerClient::check_files() {
  if (const auto trusted = trusted_pem(); !trusted) return trusted.error();
  if (const auto header = own_authorization(); !header) return header.error();
  return {};
}

TokenResult<std::string> IssuerClient::send(const Request& request, const std::stop_token& stop) {
  if (stop.stop_requested()) return TokenFailure{"the connection is closing", true};
  const auto trusted = trusted_pem();
  if (!trusted) return trusted.error();
  const auto authorization =
      request.client_authorization ? TokenResult<std::string>(*request.client_authorization) : own_authorization();
  if (!authorization) return authorization.error();
  const StrimziHttpSettings& http = settings_.http;
  HttpCall call;
  call.deadline = std::chrono::steady_clock::now() + http.connect_timeout + http.read_timeout;
  call.connect_timeout = http.connect_timeout;
  call.read_timeout = http.read_timeout;
  call.response_bytes_max = kIssuerResponseBytesMax;
  call.headers = *authorization + (http.sends_accept_header ? "Accept: application/json\r\n" : "");
  call.content_type = kFormContent;
  call.body = as_bytes(request.form);
  call.trusted_pem = *trusted;
  call.checks_host_name = http.checks_host_name;
  call.stop = stop;
  auto response = call_url(request.url, call);
  if (!response) return failure_at(request.url, response.error().message);
  if (response->status == 200 || response->status == 201) return std::move(response->body);
  const std::string why = fmt::format("the server responded with status {}{}", response->status,
                                      response->status / 100 == 3 ? ", and redirects are not followed" : "");
  if (!is_rejection(response->status)) return failure_at(request.url, why);
  // Without the client's credentials in the request, 401 and 403 are about those of this node.
  TokenFailure failure = failure_at(request.url, why, !request.client_authorization && response->status != 400);
  failure.is_rejection = true;
  return failure;
}

TokenResult<boost::json::value> IssuerClient::send_with_retries(const Request& request, const std::stop_token& stop) {
  for (std::int32_t retries = 0;; ++retries) {
    const auto body = send(request, stop);
    if (auto object = body ? auth::parse_claims(*body) : std::nullopt) return std::move(*object);
    TokenFailure failure = body ? failure_at(request.url, "the response is not a JSON object") : body.error();
    // A wrong secret must not cost several requests and pauses.
    if (retries == settings_.http.retries || failure.is_rejection || stop.stop_requested()) return failure;
    sleep_unless_stopped(settings_.http.retry_pause, stop);
  }
}

TokenResult<auth::JsonWebKeys> IssuerClient::fetch_keys(const std::stop_token& stop) {
  using Use = auth::JsonWebKeys::Use;
  const auto body = send({*settings_.keys.url}, stop);
  if (!body) return body.error();
  auto keys = auth::JsonWebKeys::parse(*body, settings_.keys.ignores_use ? Use::ignored : Use::required);
  if (!keys) return failure_at(*settings_.keys.url, "the response is not a key set: " + keys.error());
  return std::move(*keys);
}

TokenResult<std::string> IssuerClient::request_token(const auth::UserPassword& client, const std::stop_token& stop) {
  const Request request{*settings_.grant.url,
                        basic_authorization(form_escaped(client.user), form_escaped(client.password)),
                        form_encoded(settings_.grant.form)};
  const auto response = send_with_retries(request, stop);
  if (!response) return response.error();
  const boost::json::object& fields = response->get_object();
  if (!fields.contains("access_token") || !fields.contains("expires_in"))
    return failure_at(request.url, "the response lacks access_token or expires_in", false);
  return auth::claim_text(fields.at("access_token"));
}

TokenResult<boost::json::value> IssuerClient::introspect(const std::string& token, const std::stop_token& stop) {
  const StrimziHandlerSettings::Introspection& endpoint = settings_.introspection;
  return send_with_retries({*endpoint.url, std::nullopt, form_encoded({{endpoint.token_parameter, token}})}, stop);
}

TokenResult<boost::json::value> IssuerClient::fetch_user_info(const std::string& token, const std::stop_token& stop) {
  return send_with_retries({*settings_.introspection.user_info_url, bearer_header(token)}, stop);
}

}  // namespace muir::server
