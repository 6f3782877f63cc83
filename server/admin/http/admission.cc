#include "server/admin/http/admission.h"

#include <algorithm>
#include <cctype>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>

#include "server/config/config_text.h"
#include "wire/base/read_file.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

std::string digest_of(std::string_view password) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  ::SHA256(reinterpret_cast<const unsigned char*>(password.data()), password.size(),
           reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

bool starts_with_ignoring_case(std::string_view text, std::string_view prefix) {
  const auto lower = [](unsigned char letter) { return std::tolower(letter); };
  return std::ranges::equal(text.substr(0, prefix.size()), prefix, {}, lower, lower);
}

// Returns whether a Host header is one that no other site can have.  A site can make its own name resolve to loopback.
bool is_local_name(std::string_view host) {
  if (host.starts_with('[')) return true;
  const std::string name(host.substr(0, host.find(':')));
  in_addr address{};
  return name.empty() || name == "localhost" || ::inet_pton(AF_INET, name.c_str(), &address) == 1;
}

bool is_same_origin(std::string_view origin, std::string_view host) {
  const std::size_t scheme_end = origin.find("://");
  return scheme_end != std::string_view::npos && origin.substr(scheme_end + 3) == host;
}

HttpResponse refusal(int status, std::string_view why) { return {.status = status, .body = fmt::format("{}\n", why)}; }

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
  if (!received.origin.empty() && !is_same_origin(received.origin, received.host))
    return refusal(403, "Requests from other sites are refused.");
  // Browsers send POST to other sites without asking them first, but not with this type.
  const bool needs_type = received.request.method == "POST" || !received.request.body.empty();
  if (needs_type && !starts_with_ignoring_case(received.content_type, "application/json"))
    return refusal(415, "The Content-Type must be application/json.");
  return std::nullopt;
}

ConfigResult<AdminUsers> AdminUsers::parse(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (is_utf_16(text)) return invalid_config("it is UTF-16; save it as UTF-8");
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  AdminUsers users;
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = trim(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    const std::size_t equals = line.find('=');
    const std::string_view name = trim(line.substr(0, equals));
    const std::string_view password = equals == std::string_view::npos ? "" : trim(line.substr(equals + 1));
    if (name.empty() || password.empty() || name.find(':') != std::string_view::npos)
      return invalid_config(fmt::format("line {} is not NAME=PASSWORD, with a name without a colon", number));
    if (!users.digests_.emplace(name, digest_of(password)).second)
      return invalid_config(fmt::format("line {} repeats a user", number));
  }
  return users;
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
  const auto user = digests_.find(given->name);
  if (user == digests_.end() || ::CRYPTO_memcmp(user->second.data(), digest.data(), digest.size()) != 0)
    return std::nullopt;
  return user->first;
}

std::optional<HttpResponse> admit(ReceivedRequest& received, const AdminSettings& settings, const AdminUsers& users) {
  if (!received.principal.empty() && settings.principals.contains(received.principal)) {
    received.request.user = received.principal;
  } else if (auto user = users.authenticate(received.authorization)) {
    received.request.user = std::move(*user);
  } else if (!settings.users_file.empty()) {
    return password_required("A user name and a password of muir.admin.users.file are required.");
  } else if (settings.authenticates()) {
    return refusal(403, "A client certificate of muir.admin.principals is required.");
  } else if (!settings.serves_only_metrics && !is_local_name(received.host)) {
    return refusal(403,
                   "Without authentication the host must be localhost or an IP address; see muir.admin.users.file.");
  }
  return check_write(received);
}

}  // namespace muir::server
