#include "server/admin/http/admission.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>

#include "server/config/files/config_text.h"
#include "wire/base/read_file.h"
#include "wire/base/text.h"
#include "wire/codec/base64.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

std::string digest_of(std::string_view password) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  ::SHA256(reinterpret_cast<const unsigned char*>(password.data()), password.size(),
           reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

bool starts_with_ignoring_case(std::string_view text, std::string_view prefix) {
  return equals_ignoring_case(text.substr(0, prefix.size()), prefix);
}

// Returns whether a Host header is one that no other site can have.  A site can make its own name resolve to loopback.
bool is_local_name(std::string_view host) {
  if (host.starts_with('[')) return true;
  const std::string name = to_lower(host.substr(0, host.find(':')));
  in_addr address{};
  return name.empty() || name == "localhost" || ::inet_pton(AF_INET, name.c_str(), &address) == 1;
}

bool is_same_origin(std::string_view origin, std::string_view host) {
  const std::size_t scheme_end = origin.find("://");
  return scheme_end != std::string_view::npos && to_lower(origin.substr(scheme_end + 3)) == to_lower(host);
}

HttpResponse refusal(int status, std::string_view why) { return {.status = status, .body = fmt::format("{}\n", why)}; }

// A reverse proxy may replace Host, so the comparison with Origin comes last.
std::optional<HttpResponse> check_site(const ReceivedRequest& received) {
  // No page can set this header.  Browsers send it only by HTTPS and to loopback, where no name can be rebound.
  if (received.fetch_site == "same-origin") return std::nullopt;
  if (!received.fetch_site.empty()) return refusal(403, "Requests from other sites are refused.");
  // Another site can add a header only after a CORS preflight, which always fails.  A site that makes its own name
  // resolve to the proxy needs no preflight, but the browser has no password for that name.
  if (received.has_requested_with && !received.request.user.empty()) return std::nullopt;
  if (received.origin.empty() || is_same_origin(received.origin, received.host)) return std::nullopt;
  return refusal(403,
                 "Requests from other sites are refused: the Origin header does not match the Host header. Behind a "
                 "reverse proxy, use HTTPS or muir.admin.users.file, or pass on the Host header with its port.");
}

std::optional<AdminRole> role_named(std::string_view text) {
  for (const AdminRole role : {AdminRole::metrics, AdminRole::billing, AdminRole::viewer, AdminRole::admin})
    if (to_lower(trim(text)) == role_name(role)) return role;
  return std::nullopt;
}

bool reads_usage(const HttpRequest& request) {
  const std::vector<std::string>& path = request.path;
  const bool has_place = path.size() == 3 || (path.size() == 5 && path[2] == "tenants");
  return (request.method == "GET" || request.method == "HEAD") && has_place && path[0] == "api" && path[1] == "v1" &&
         path.back() == "usage";
}

// Returns why a user would probably type a name or a password differently than the file has it, or an empty string.
std::string_view doubt_about(std::string_view text) {
  const auto has = [text](std::string_view part) { return text.find(part) != std::string_view::npos; };
  if (!wire::is_valid_utf8(text)) return "is not UTF-8, which browsers send; save the file as UTF-8";
  if (has("\u00a0") || has("\u200b") || has("\ufeff")) return "has an invisible character or a no-break space";
  // The combining accents from U+0300 on begin with this byte.
  if (has("\xCC")) return "has an accent as a separate character; type the letter again";
  const bool is_quoted = (text.front() == '"' || text.front() == '\'') && text.back() == text.front();
  if (is_quoted || text.starts_with("\u201c")) return "has quotes, which are part of the name or password";
  return has(" #") || has("\t#") ? "has a #, which begins a comment only at the start of a line" : "";
}

}  // namespace

HttpResponse password_required(std::string_view why) {
  HttpResponse response = refusal(401, why);
  response.headers.emplace_back("WWW-Authenticate", R"(Basic realm="Muir", charset="UTF-8")");
  return response;
}

HttpResponse too_many_requests(std::string_view why) {
  HttpResponse response = refusal(429, why);
  response.headers.emplace_back("Retry-After", "1");
  return response;
}

std::optional<HttpResponse> check_write(const ReceivedRequest& received) {
  if (received.request.method == "GET" || received.request.method == "HEAD") return std::nullopt;
  if (auto refused = check_site(received)) return refused;
  // Browsers send POST to other sites without asking them first, but not with this type.
  const bool needs_type = received.request.method == "POST" || !received.request.body.empty();
  if (needs_type && !starts_with_ignoring_case(received.content_type, "application/json"))
    return refusal(415, "The Content-Type must be application/json.");
  return std::nullopt;
}

ConfigResult<AdminUsers> AdminUsers::parse(std::string_view text, AdminUsers* in_force) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (is_utf_16(text)) return invalid_config("it is UTF-16; save it as UTF-8");
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  AdminUsers users;
  ConfigResult<> outcome;
  std::set<std::string_view> doubtful;  // The names in invalid lines.
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = trim(text.substr(0, end));
    text.remove_prefix(std::min(end + (text.substr(end).starts_with("\r\n") ? 2 : 1), text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    const auto added = users.add(line, number);
    if (!added) doubtful.insert(line.substr(0, line.find_first_of(":= \t")));
    if (outcome) outcome = added;
  }
  if (users.empty()) users.warnings_.emplace_back("it has no users");
  if (outcome) return users;
  if (in_force == nullptr || users.empty()) return outcome.error();
  for (const auto& [name, user] : std::exchange(in_force->users_, {})) {
    if (doubtful.contains(name)) in_force->users_.emplace(name, user);
    if (users.users_.contains(name)) in_force->users_.emplace(name, users.users_.at(name));
  }
  return outcome.error();
}

ConfigResult<> AdminUsers::add(std::string_view line, int number) {
  const std::size_t equals = line.find('=');
  const std::string_view user = line.substr(0, equals);
  const std::size_t colon = user.find(':');
  const std::string_view name = trim(user.substr(0, colon));
  const std::string_view password = equals == std::string_view::npos ? "" : trim(line.substr(equals + 1));
  if (name.empty() || password.empty())
    return invalid_config(fmt::format("line {} is not NAME=PASSWORD or NAME:ROLE=PASSWORD", number));
  const auto role = colon == std::string_view::npos ? AdminRole::admin : role_named(user.substr(colon + 1));
  if (!role)
    return invalid_config(
        fmt::format("line {} must have the role metrics, billing, viewer or admin after the colon", number));
  if (!users_.emplace(name, User{digest_of(password), *role}).second)
    return invalid_config(fmt::format("line {} repeats a user", number));
  for (const std::string_view doubt : {doubt_about(name), doubt_about(password)})
    if (!doubt.empty()) warnings_.push_back(fmt::format("line {} {}", number, doubt));
  return {};
}

std::optional<BasicCredentials> BasicCredentials::parse(std::string_view authorization) {
  constexpr std::string_view kScheme = "Basic ";
  if (!starts_with_ignoring_case(authorization, kScheme)) return std::nullopt;
  const auto decoded = wire::from_base64(trim(authorization.substr(kScheme.size())));
  const std::string_view credentials = decoded ? as_text(*decoded) : "";
  const std::size_t colon = credentials.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  return BasicCredentials{std::string(credentials.substr(0, colon)), std::string(credentials.substr(colon + 1))};
}

std::optional<std::string> AdminUsers::authenticate(std::string_view authorization) const {
  const auto given = BasicCredentials::parse(authorization);
  if (!given) return std::nullopt;
  const std::string digest = digest_of(given->password);
  const auto user = users_.find(given->name);
  if (user == users_.end() || ::CRYPTO_memcmp(user->second.digest.data(), digest.data(), digest.size()) != 0)
    return std::nullopt;
  return user->first;
}

std::optional<HttpResponse> admit(ReceivedRequest& received, const AdminSettings& settings, const AdminUsers& users) {
  if (!received.principal.empty() && settings.principals.contains(received.principal)) {
    received.request.user = received.principal;
    received.request.role = settings.principals.at(received.principal);
  } else if (auto user = users.authenticate(received.authorization)) {
    received.request.role = users.role_of(*user);
    received.request.user = std::move(*user);
  } else if (!settings.users_file.empty()) {
    return password_required("A user name and a password of muir.admin.users.file are required.");
  } else if (settings.authenticates()) {
    return refusal(403, "A client certificate of muir.admin.principals is required.");
  } else if (!settings.serves_only_metrics && !is_local_name(received.host)) {
    return refusal(403,
                   "Without authentication the Host header must be localhost or an IP address, also behind a reverse "
                   "proxy; see muir.admin.users.file.");
  } else {
    received.request.role = AdminRole::admin;
  }
  if (received.request.role == AdminRole::metrics && !received.request.is_scrape())
    return refusal(403, "The role metrics may read only /metrics. The console needs the role viewer or admin.");
  if (received.request.role == AdminRole::billing && !reads_usage(received.request))
    return refusal(403, "The role billing may read only /api/v1/usage and /api/v1/tenants/NAME/usage.");
  return check_write(received);
}

}  // namespace muir::server
