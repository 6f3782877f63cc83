#include "storage/stores/cloud/credential_service.h"

#include <cerrno>
#include <cstdlib>

#include <fmt/format.h>
#include <sys/stat.h>

#include "storage/stores/cloud/cloud_documents.h"
#include "wire/base/read_file.h"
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

StoreResult<std::string> ask_service(CloudTransport& transport, CloudRequest request,
                                     std::chrono::milliseconds timeout) {
  request.response_bytes_max = 256 << 10;
  auto response = transport.send(request, timeout);
  if (response && response->is_success() && !response->is_too_large) return std::move(response->body);
  StoreError error = response ? error_of_response(*response, Redaction(request)) : response.error();
  if (error.kind != StoreError::Kind::unavailable) error.kind = StoreError::Kind::rejected;
  // The path of a container's service is a secret.
  error.message = fmt::format("failed to get credentials from {}: {}", request.url.authority, error.message);
  return error;
}

CredentialResult ask_for_credentials(CloudTransport& transport, const CloudRequest& request,
                                     std::optional<CloudCredentials> (*parse)(std::string_view)) {
  const auto body = ask_service(transport, request);
  if (!body) return body.error();
  if (auto credentials = parse(*body)) return std::move(*credentials);
  return store_rejection(fmt::format("the response of {} has no valid credentials", request.url.authority));
}

CredentialResult ask_for_token(CloudTransport& transport, const CloudRequest& request) {
  return ask_for_credentials(transport, request,
                             [](std::string_view json) { return parse_bearer_token(json, system_clock().wall_ms()); });
}

}  // namespace muir::storage
