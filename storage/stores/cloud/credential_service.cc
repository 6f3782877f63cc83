#include "storage/stores/cloud/credential_service.h"

#include <cerrno>
#include <cstdlib>

#include <fmt/format.h>
#include <sys/stat.h>

#include "storage/stores/cloud/cloud_documents.h"
#include "wire/base/backoff.h"
#include "wire/base/read_file.h"
#include "wire/base/stoppable_sleep.h"
#include "wire/base/text.h"

namespace muir::storage {

std::string cloud_variable(const char* name, const std::string& otherwise) {
  const char* const value = std::getenv(name);
  const std::string_view text = trim(value == nullptr ? "" : value);
  return text.empty() ? otherwise : std::string(text);
}

StoreResult<CloudUrl> url_in_variable(const char* name, const std::string& otherwise) {
  if (auto url = CloudUrl::parse(cloud_variable(name, otherwise))) return std::move(*url);
  return store_rejection(fmt::format("{} must have the form http[s]://HOST[:PORT][/PATH]", name));
}

bool is_absent_file(const std::string& path) {
  struct stat status = {};
  if (::lstat(path.c_str(), &status) == 0) return false;
  if (errno == EACCES) return ::lstat(path.substr(0, path.rfind('/')).c_str(), &status) != 0;
  return errno == ENOENT || errno == ENOTDIR;
}

StoreResult<std::string> read_token_file(const std::string& path) {
  const auto text = read_named_file(path, kCredentialTimeout);
  if (!text) return store_rejection(text.error().message);
  return std::string(trim(*text));
}

CloudRequest form_request(CloudUrl url, const std::string& form) {
  return {"POST", std::move(url), {}, {{"content-type", "application/x-www-form-urlencoded"}}, muir::as_bytes(form)};
}

StoreResult<std::string> ask_service(CloudTransport& transport, CloudRequest request, CredentialService service,
                                     std::chrono::milliseconds timeout) {
  using enum StoreError::Kind;
  using namespace std::chrono_literals;
  constexpr int kUpdating = 410;  // Azure's service asks for retries during 70 s.
  request.response_bytes_max = 256 << 10;
  const Instant began = system_clock().now();
  for (Backoff pauses(250ms, 4s);;) {
    auto response = transport.send(request, timeout);
    if (response && response->is_success() && !response->is_too_large) return std::move(response->body);
    StoreError error = response ? error_of_response(*response, Redaction(request)) : response.error();
    const bool is_updating = response && response->status == kUpdating;
    const bool is_transient = is_updating || error.kind == unavailable;
    if (is_transient && (response || service == CredentialService::guessed_or_late) &&
        system_clock().now() - began < (is_updating ? 70s : 5s) &&
        sleep_unless_stopped(pauses.next(), transport.cancellation().get_token()))
      continue;
    error.kind = is_transient && (response || service == CredentialService::configured) ? unavailable : rejected;
    // The path of a container's service is a secret.
    error.message = fmt::format("failed to get credentials from {}: {}", request.url.authority, error.message);
    return error;
  }
}

CredentialResult as_last_source(CredentialResult result, std::string_view places) {
  if (result || result.error().kind != StoreError::Kind::rejected) return result;
  return store_rejection(
      fmt::format("found no credentials in the settings, the environment, {}: {}", places, result.error().message));
}

CredentialResult ask_for_credentials(CloudTransport& transport, const CloudRequest& request,
                                     std::optional<CloudCredentials> (*parse)(std::string_view),
                                     CredentialService service) {
  const auto body = ask_service(transport, request, service);
  if (!body) return body.error();
  if (auto credentials = parse(*body)) return std::move(*credentials);
  return store_rejection(fmt::format("the response of {} has no valid credentials", request.url.authority));
}

CredentialResult ask_for_token(CloudTransport& transport, const CloudRequest& request, CredentialService service) {
  return ask_for_credentials(
      transport, request, [](std::string_view json) { return parse_bearer_token(json, system_clock().wall_ms()); },
      service);
}

}  // namespace muir::storage
