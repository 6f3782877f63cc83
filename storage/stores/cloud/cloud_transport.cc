#include "storage/stores/cloud/cloud_transport.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/http/curl_library.h"
#include "wire/http/http_client.h"

namespace muir::storage {

StoreResult<std::unique_ptr<CloudTransport>> CloudTransport::open(Settings settings) {
  if (const auto curl = CurlLibrary::load(); !curl) return StoreError{StoreError::Kind::rejected, curl.error()};
  return std::unique_ptr<CloudTransport>(new CloudTransport(std::move(settings)));
}

StoreResult<HttpCallResponse> CloudTransport::send(const CloudRequest& request, std::chrono::milliseconds timeout) {
  using enum StoreError::Kind;
  HttpCall call{.deadline = std::chrono::steady_clock::now() + timeout,
                .response_bytes_max = request.response_bytes_max,
                .error_bytes_max = kErrorBytesMax,
                .into = request.into,
                .method = request.method,
                .body = request.body,
                .stop = cancellation_.get_token(),
                .ca_file = settings_.trusted_file,
                .checks_certificate = request.url.authority != settings_.unverified_authority,
                .bypasses_proxy = request.bypasses_proxy || request.url.is_loopback(),
                .connect_timeout = kStallMax,
                .read_timeout = request.allows_silence ? timeout : kStallMax};
  for (const auto& [name, value] : request.headers) {
    if (std::ranges::any_of(value, [](unsigned char letter) { return letter < ' '; }))
      return StoreError{rejected, fmt::format("the value for {} has a control character", name)};
    call.headers += fmt::format("{}: {}\r\n", name, value);
  }
  std::string target = request.url.path;
  if (!request.query.empty()) target += "?" + query_of(request.query);
  if (!request.escaped_query.empty()) target += (request.query.empty() ? "?" : "&") + request.escaped_query;
  auto response = send_http(CloudUrl{request.url.is_https, request.url.authority}.to_string(), target, call);
  if (response) return std::move(*response);
  if (cancellation_.stop_requested()) return StoreError{unavailable, "the store is closed"};
  const HttpCallError& error = response.error();
  return StoreError{error.kind == HttpCallError::Kind::misconfigured ? rejected : unavailable, error.message};
}

}  // namespace muir::storage
