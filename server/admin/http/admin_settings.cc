#include "server/admin/http/admin_settings.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <string_view>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <strings.h>

#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr std::string_view kListenerKey = "muir.admin.listener";

bool is_enabled_in(const ConfigMap& settings, std::string_view key) {
  return ::strcasecmp(setting_or(settings, key).c_str(), "true") == 0;
}

bool remove_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

bool parse_address(std::string_view text, AdminSettings& settings) {
  settings.has_tls = remove_prefix(text, "https://");
  if (!settings.has_tls) remove_prefix(text, "http://");
  if (const std::size_t colon = text.rfind(':'); colon != std::string_view::npos) {
    std::string_view host = text.substr(0, colon);
    const bool is_bracketed = host.starts_with('[') && host.ends_with(']');
    if (is_bracketed) host = host.substr(1, host.size() - 2);
    if (host.find_first_of(is_bracketed ? "/ " : "/ :[]") != std::string_view::npos) return false;
    if (!host.empty()) settings.host = host;
    text.remove_prefix(colon + 1);
  }
  const auto [end, error] = std::from_chars(text.begin(), text.end(), settings.port);
  return error == std::errc{} && end == text.end();
}

std::set<std::string> principals_in(std::string_view list) {
  std::set<std::string> principals;
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(';'), list.size());
    if (const std::string_view principal = trim(list.substr(0, end)); !principal.empty()) principals.emplace(principal);
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return principals;
}

ConfigResult<> read_principals(const ConfigMap& settings, AdminSettings& admin) {
  for (const auto& [key, role] : {std::pair("muir.admin.principals", AdminRole::admin),
                                  std::pair("muir.admin.viewer.principals", AdminRole::viewer),
                                  std::pair("muir.admin.billing.principals", AdminRole::billing),
                                  std::pair("muir.admin.metrics.principals", AdminRole::metrics)}) {
    for (const std::string& principal : principals_in(setting_or(settings, key))) {
      if (!admin.has_tls)
        return invalid_config(
            fmt::format("{} names client certificates, so {} must begin with https://", key, kListenerKey));
      if (!admin.principals.emplace(principal, role).second)
        return invalid_config(fmt::format("{} gives {} a second role: list it only once", key, principal));
    }
  }
  return {};
}

ConfigResult<> read_intermediaries(const ConfigMap& settings, AdminSettings& admin) {
  for (const auto& [key, networks] : {std::pair("muir.admin.reverse.proxies", &admin.reverse_proxies),
                                      std::pair("muir.admin.load.balancers", &admin.load_balancers)}) {
    for (const std::string& text : split_list(setting_or(settings, key))) {
      const auto network = IpNetwork::parse(text);
      if (!network) return invalid_value(key, text, "Expected an IP address, or a network such as 192.0.2.0/24");
      networks->push_back(*network);
    }
  }
  return {};
}

}  // namespace

bool AdminSettings::is_on_loopback() const {
  constexpr std::uint32_t kLoopbackNetwork = 127;
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) == 1) return ntohl(address.s_addr) >> 24 == kLoopbackNetwork;
  return host == "::1" || host == "localhost";
}

ConfigResult<std::optional<AdminSettings>> AdminSettings::from(const ConfigMap& settings) {
  const std::string address = setting_or(settings, kListenerKey);
  if (address.empty()) return std::optional<AdminSettings>();
  AdminSettings admin;
  if (!parse_address(address, admin))
    return invalid_value(kListenerKey, address, "Expected [http://|https://][HOST:]PORT, for example 127.0.0.1:9404");
  admin.users_file = setting_or(settings, "muir.admin.users.file");
  admin.login_config = setting_or(settings, "muir.admin.console.login.config");
  if (auto read = read_principals(settings, admin); !read) return read.error();
  if (auto read = read_intermediaries(settings, admin); !read) return read.error();
  admin.admits_tenants = is_enabled_in(settings, "muir.admin.tenants.enable");
  if (admin.admits_tenants && !admin.authenticates())
    return invalid_config(
        "muir.admin.tenants.enable needs muir.admin.users.file or muir.admin.principals, because a request without a "
        "password would be the operator's");
  if (admin.is_on_loopback() || (admin.has_tls && admin.authenticates())) return std::optional(admin);
  if (is_enabled_in(settings, "muir.admin.allow.insecure.console")) return std::optional(admin);
  admin.serves_only_metrics = is_enabled_in(settings, "muir.admin.allow.insecure.metrics");
  if (!admin.serves_only_metrics) {
    return invalid_config(
        "muir.admin.listener is not on loopback, so it needs https:// and muir.admin.users.file or "
        "muir.admin.principals.  To serve only metrics and health checks without them, set "
        "muir.admin.allow.insecure.metrics=true.  If only this machine or a reverse proxy reaches the port, set "
        "muir.admin.allow.insecure.console=true");
  }
  if (admin.authenticates())
    return invalid_config(
        fmt::format("{} needs https:// in muir.admin.listener, because that is not on loopback",
                    admin.users_file.empty() ? "muir.admin.console.login.config" : "muir.admin.users.file"));
  return std::optional(admin);
}

}  // namespace muir::server
