#include "server/admin/console/console.h"

#include <algorithm>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/admin/console/api_call.h"
#include "server/admin/console/console_dialer.h"
#include "server/admin/console/web_files.h"
#include "server/admin/http/login_watch.h"
#include "server/config/console_client_id.h"
#include "server/config/files/config_text.h"
#include "server/config/files/settings_file.h"
#include "server/metadata/state/internal_topics.h"
#include "server/runtime/log.h"
#include "server/transport/client_stores.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace console {
namespace {

using operations::OperationError;
using Segments = std::span<const std::string>;

constexpr int kOk = 200, kBadRequest = 400, kForbidden = 403, kNotFound = 404, kMethodNotAllowed = 405, kConflict = 409,
              kTooManyRequests = 429, kBadGateway = 502, kUnavailable = 503;

constexpr std::string_view kReadOnly =
    "The console is read-only. Set muir.admin.console.writable=true on this node to allow changes.";
constexpr std::string_view kNoCluster =
    "The console has nothing to connect to, because this node has no plaintext listener for clients. Set "
    "muir.admin.console.client.config to a file with bootstrap.servers and the security settings of a Kafka client.";

constexpr std::string_view kNoTenantCluster =
    "This node cannot serve the console of your cluster: it is a proxy, or has no listener for the cluster.";

HttpResponse json_response(int status, const json::value& body) {
  return {status, "application/json", wire::replace_invalid_utf8(json::serialize(body)) + "\n"};
}

HttpResponse error_response(int status, std::string_view message, const json::value& code = nullptr) {
  return json_response(status, json::object{{"error", message}, {"code", code}});
}

HttpResponse method_not_allowed(const std::string& allowed) {
  HttpResponse response = error_response(kMethodNotAllowed, "This path allows only " + allowed + ".");
  response.headers.emplace_back("Allow", allowed);
  return response;
}

int status_of(wire::ErrorCode code) {
  using enum wire::ErrorCode;
  switch (code) {
    case CLUSTER_AUTHORIZATION_FAILED:
    case TOPIC_AUTHORIZATION_FAILED:
    case GROUP_AUTHORIZATION_FAILED:
      return kForbidden;
    case UNKNOWN_TOPIC_OR_PARTITION:
    case GROUP_ID_NOT_FOUND:
    case RESOURCE_NOT_FOUND:
      return kNotFound;
    case TOPIC_ALREADY_EXISTS:
    case DUPLICATE_RESOURCE:
    case NON_EMPTY_GROUP:
    case SECURITY_DISABLED:
    case UNSUPPORTED_VERSION:
      return kConflict;
    case THROTTLING_QUOTA_EXCEEDED:
      return kTooManyRequests;
    case NETWORK_EXCEPTION:
    case UNKNOWN_SERVER_ERROR:
      return kBadGateway;
    case REQUEST_TIMED_OUT:
    case BROKER_NOT_AVAILABLE:
    case LEADER_NOT_AVAILABLE:
    case NOT_LEADER_OR_FOLLOWER:
    case NOT_CONTROLLER:
    case COORDINATOR_NOT_AVAILABLE:
    case COORDINATOR_LOAD_IN_PROGRESS:
    case NOT_COORDINATOR:
    case KAFKA_STORAGE_ERROR:
      return kUnavailable;
    default:
      return kBadRequest;
  }
}

HttpResponse error_response(const OperationError& error) {
  return error_response(status_of(error.code), error.message, json::string(error.name()));
}

bool is_read(const HttpRequest& request) { return request.method == "GET" || request.method == "HEAD"; }

// Returns the last segment that "*" matches, an empty string if `pattern` has none, or nothing if the path is another.
std::optional<std::string> match(std::string_view pattern, Segments path) {
  std::string name;
  for (const std::string& segment : path) {
    if (pattern.empty()) return std::nullopt;
    const std::string_view expected = pattern.substr(0, pattern.find('/'));
    pattern.remove_prefix(std::min(expected.size() + 1, pattern.size()));
    if (expected == "*" ? segment.empty() : segment != expected) return std::nullopt;
    if (expected == "*") name = segment;
  }
  return pattern.empty() ? std::optional(name) : std::nullopt;
}

// Browsers and proxies remove an empty segment, "." and ".." from a path.  So "-" stands for the parameter `name`.
operations::OperationResult<json::object> arguments_of(const HttpRequest& request, std::string& name) {
  auto query = request.query;
  if (name == "-" && query.contains("name")) name = query.extract("name").mapped();
  if (is_read(request)) {
    json::object arguments;
    for (const auto& [key, value] : query) arguments[key] = value;
    return arguments;
  }
  if (!query.empty()) return operations::invalid_argument("The arguments of a change belong in the JSON body.");
  if (request.body.empty()) return json::object();
  json::error_code error;
  json::value body = json::parse(request.body, error);
  if (error) return operations::invalid_argument("The body is not JSON: " + error.message());
  if (!body.is_object()) return operations::invalid_argument("The body must be a JSON object.");
  return std::move(body.get_object());
}

std::optional<std::string> tenant_in_path(const HttpRequest& request, const ApiRoute& route) {
  constexpr std::size_t kSegment = 3;  // After api/v1/tenants.
  return route.path.starts_with("tenants/*/") ? std::optional(request.path[kSegment]) : std::nullopt;
}

// The topic of the tenants has their credentials and private keys.
bool reads_secrets(const ApiRoute& route, const std::string& name) {
  return name == kTenantsTopic.name && route.only_reads && route.path.starts_with("topics/*/") &&
         route.path != "topics/*/configs";
}

bool may_change(AdminRole role) { return role == AdminRole::admin || role == AdminRole::kafka; }

HttpResponse forbidden_for(AdminRole role, std::string_view action) {
  return error_response(kForbidden,
                        fmt::format("The role {} may not {}. That needs the role admin.", role_name(role), action));
}

HttpResponse call_route(const ConsoleSettings& settings, const HttpRequest& request, const ApiRoute& route,
                        std::string& name) {
  if (settings.bootstrap_servers.empty())
    return error_response(kUnavailable, settings.tenant.empty() ? kNoCluster : kNoTenantCluster);
  auto values = arguments_of(request, name);
  if (!values) return error_response(values.error());
  if (settings.tenant.empty() && reads_secrets(route, name))
    return error_response(kForbidden, "This topic has the secrets of the tenants.");
  ApiArguments arguments(std::move(*values));
  if (settings.security && settings.security->stores() && !settings.detour)
    settings.security->stores()->follow_files("console");
  const ConsoleDialer own_dialer(settings.security, settings.detour,
                                 ConsoleUser{request.user, request.peer}.client_id());
  const Dialer& dialer = own_dialer.get();
  const auto interrupts = request.login == nullptr ? nullptr : request.login->on_end([&dialer] { dialer.interrupt(); });
  operations::ClusterConnection cluster(settings.bootstrap_servers, dialer,
                                        {.timeout = kRetryMax, .tenant = tenant_in_path(request, route)});
  ApiCall call{settings, dialer, cluster, name, arguments};
  const auto result = route.handle(call);
  if (result && settings.on_read && route.only_reads &&
      (route.path == "topics/*/messages" || route.path == "topics/*/search"))
    settings.on_read(request, name);
  return result ? json_response(call.status, *result) : error_response(result.error());
}

// The audit log of a broker takes the user from the client id.  This line confirms it, and also has rejected changes.
HttpResponse call_write_route(const ConsoleSettings& settings, const HttpRequest& request, const ApiRoute& route,
                              std::string& name) {
  if (!settings.is_writable) return error_response(kForbidden, kReadOnly);
  HttpResponse response = may_change(request.role) ? call_route(settings, request, route, name)
                                                   : forbidden_for(request.role, "make changes");
  log_info("Handled a change from the console", field("user", request.user), field("method", route.method),
           field("route", route.path), field("name", name), field("status", response.status),
           field("tenant", tenant_in_path(request, route).value_or(settings.tenant)),
           field("role", role_name(request.role)), field("client", request.peer));
  return response;
}

HttpResponse describe_console(const ConsoleSettings& settings, const HttpRequest& request) {
  if (!is_read(request)) return method_not_allowed("GET");
  json::object console{{"node_id", settings.node_id},
                       {"writable", settings.is_writable && may_change(request.role)},
                       {"role", json::string(role_name(request.role))},
                       {"user", request.user.empty() ? json::value() : json::string(request.user)}};
  if (settings.tenant.empty())
    console.insert({{"version", settings.version}, {"commit", settings.commit}});
  else
    console["tenant"] = settings.tenant;
  if (!settings.cluster_name.empty()) console["cluster_name"] = settings.cluster_name;
  return json_response(kOk, console);
}

std::string content_type_of(std::string_view file) {
  if (file.ends_with(".html")) return "text/html; charset=utf-8";
  if (file.ends_with(".css")) return "text/css; charset=utf-8";
  if (file.ends_with(".json")) return "application/json";
  return file.ends_with(".svg") ? "image/svg+xml" : "text/javascript; charset=utf-8";
}

HttpResponse respond_with_file(const HttpRequest& request, std::string_view name) {
  const auto files = web_files();
  const auto file = std::ranges::find(files, name, &WebFile::name);
  if (file == files.end()) return {.status = kNotFound, .body = "Not found\n"};
  if (!is_read(request)) return method_not_allowed("GET");
  return {kOk, content_type_of(name), std::string(file->content)};
}

HttpResponse handle_api(const ConsoleSettings& settings, const HttpRequest& request, Segments path) {
  if (match("console", path)) return describe_console(settings, request);
  if (match("openapi.json", path)) return respond_with_file(request, path.front());
  if (!settings.tenant.empty() && !path.empty() &&
      (path.front() == "tenants" || path.front() == "usage" || path.front() == "links"))
    return error_response(kForbidden, "Only the operator manages " + path.front() + ".");
  const std::string_view method = is_read(request) ? "GET" : std::string_view(request.method);
  std::vector<std::string> allowed;
  for (const auto& routes :
       {cluster_routes(), message_routes(), access_routes(), tenant_routes(), link_routes(), schema_routes()}) {
    for (const ApiRoute& route : routes) {
      auto name = match(route.path, path);
      if (!name) continue;
      if (route.method == method)
        return (route.only_reads ? call_route : call_write_route)(settings, request, route, *name);
      allowed.emplace_back(route.method);
    }
  }
  return allowed.empty() ? error_response(kNotFound, "The API has no such path.")
                         : method_not_allowed(join(allowed, ", "));
}

HttpResponse handle(const ConsoleSettings& settings, const HttpRequest& request) {
  const Segments path = request.path;
  if (path.size() >= 2 && match("api/v1", path.first(2))) return handle_api(settings, request, path.subspan(2));
  return respond_with_file(request, path.empty() ? "index.html" : match("console/*", path).value_or(""));
}

}  // namespace
}  // namespace console

ConfigResult<> ConsoleSettings::read_client_file(const std::string& file) {
  auto given = read_settings_file(file);
  if (!given) return given.error();
  bootstrap_servers = trim(given->keys["bootstrap.servers"]);
  if (bootstrap_servers.empty()) return invalid_config(file + " does not set bootstrap.servers");
  const auto config = read_client_config(file);
  if (!config) return invalid_config(config.error().message);
  for (const std::string& warning : config->warnings)
    log_warn("Read the client settings of the console", field("warning", warning));
  auto loaded = NodeSecurity::load(*config);
  if (!loaded) return invalid_config(file + ": " + loaded.error().message);
  security = std::move(*loaded);
  return {};
}

HttpHandler console_handler(ConsoleSettings settings) {
  return [settings = std::move(settings)](const HttpRequest& request) { return console::handle(settings, request); };
}

}  // namespace muir::server
