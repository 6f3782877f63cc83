#include "server/config/kubernetes/api_client.h"

#include <chrono>
#include <cstdlib>
#include <thread>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/runtime/http/url_fetch.h"
#include "wire/base/backoff.h"
#include "wire/base/java_integer.h"
#include "wire/base/read_file.h"

namespace muir::server::kubernetes {
namespace {

using Time = std::chrono::steady_clock;

constexpr std::size_t kResponseBytesMax = 8 << 20;  // Kubernetes allows 1 MiB of data, which JSON may make six.
constexpr std::chrono::milliseconds kFirstRetryPause{100};

std::string variable_or(const char* name, const std::string& otherwise) {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? otherwise : value;
}

std::string account_file(const std::string& name) { return "/var/run/secrets/kubernetes.io/serviceaccount/" + name; }

// Returns the only word of a file.  It is safe in a header.
FileText read_word(const std::string& path) {
  const FileText text = read_named_file(path);
  if (!text) return text.error();
  std::string word;
  if (!re2::RE2::FullMatch(*text, R"(\s*([!-~]+)\s*)", &word))
    return FileError{path + " must contain one word in ASCII"};
  return word;
}

FileText own_namespace() {
  const std::string given = variable_or("KUBERNETES_NAMESPACE", "");
  return given.empty() ? read_word(account_file("namespace")) : FileText(given);
}

// Returns "" outside a pod.
std::string server_url() {
  std::string host = variable_or("KUBERNETES_SERVICE_HOST", "");
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  return host.empty() ? "" : fmt::format("https://{}:{}", host, variable_or("KUBERNETES_SERVICE_PORT", "443"));
}

BasicResult<HttpCall, std::string> authenticated_call() {
  const auto timeout_ms = parse_java_integer<std::int32_t>(variable_or("KUBERNETES_REQUEST_TIMEOUT", "10000"));
  if (!timeout_ms || *timeout_ms <= 0)
    return std::string("KUBERNETES_REQUEST_TIMEOUT must be a positive number of milliseconds");
  const FileText token = read_word(variable_or("KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN", account_file("token")));
  if (!token) return "the pod has no usable token of a service account: " + token.error().message;
  return HttpCall{.deadline = Time::now() + std::chrono::milliseconds(*timeout_ms),
                  .response_bytes_max = kResponseBytesMax,
                  .headers = fmt::format("Authorization: Bearer {}\r\n", *token),
                  .ca_file = variable_or("KUBERNETES_CERTS_CA_FILE", account_file("ca.crt")),
                  .bypasses_proxy = true};
}

// The network of a new pod may begin to work later than its process.  Attempts begin only in the first half of the
// time, so that the error is that of a complete attempt.
HttpCallResult call_with_retries(const std::string& url, const HttpCall& call) {
  const auto last_attempt = call.deadline - (call.deadline - Time::now()) / 2;
  for (Backoff backoff(kFirstRetryPause, std::chrono::milliseconds::max());;) {
    auto response = call_url(url, call);
    const bool is_transient = !response || response->status == 429 || response->status >= 500;
    if (!is_transient || Time::now() + backoff.length() > last_attempt) return response;
    std::this_thread::sleep_for(backoff.next());
  }
}

std::string explain_status(int status) {
  if (status == 401) return "the API server rejects the token of the service account (status 401)";
  if (status == 403) return "the service account needs a Role with the verb `get` for it (status 403)";
  if (status == 404) return "it does not exist (status 404)";
  return fmt::format("the API server responds with status {}", status);
}

bool is_object_name(const std::string& name) { return re2::RE2::FullMatch(name, "[a-z0-9][-.a-z0-9]*"); }

struct PathError {
  std::string message;
};

// Returns the part of the resource's URL after /api/v1/.
BasicResult<std::string, PathError> api_path_of(ResourceKind kind, const std::string& path) {
  if (kind == ResourceKind::node) {
    if (!is_object_name(path)) return PathError{"expected a name with lower-case letters, digits, dots and hyphens"};
    return "nodes/" + path;
  }
  const std::size_t slash = path.find('/');
  const FileText space = slash == std::string::npos ? own_namespace() : FileText(path.substr(0, slash));
  if (!space) return PathError{space.error().message};
  const std::string name = slash == std::string::npos ? path : path.substr(slash + 1);
  if (!is_object_name(*space) || !is_object_name(name))
    return PathError{"expected NAMESPACE/NAME or NAME, with lower-case letters, digits, dots and hyphens"};
  return fmt::format("namespaces/{}/{}/{}", *space, kind == ResourceKind::secret ? "secrets" : "configmaps", name);
}

DataResult request_resource(ResourceKind kind, const std::string& path) {
  const std::string server = server_url();
  if (server.empty()) return std::string("this process is not in a pod: KUBERNETES_SERVICE_HOST is not set");
  const auto api_path = api_path_of(kind, path);
  if (!api_path) return api_path.error().message;
  const auto call = authenticated_call();
  if (!call) return call.error();
  const auto response = call_with_retries(fmt::format("{}/api/v1/{}", server, *api_path), *call);
  if (!response) return response.error().message;
  if (response->status != 200) return explain_status(response->status);
  return parse_resource(kind, response->body);
}

}  // namespace

DataResult read_resource(ResourceKind kind, const std::string& path) {
  auto data = request_resource(kind, path);
  if (!data) return fmt::format("Failed to read the {} {} from Kubernetes: {}", name_of(kind), path, data.error());
  return data;
}

}  // namespace muir::server::kubernetes
