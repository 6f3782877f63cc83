#include "server/client/schemas/registry_settings.h"

#include <algorithm>

#include <boost/url/parse.hpp>
#include <boost/url/url.hpp>
#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/runtime/http/http_text.h"
#include "wire/base/java_integer.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

constexpr std::string_view kRegistryPrefix = "schema.registry.";

// Only the keys for credentials also exist without the prefix.
std::string registry_value(const ConfigMap& keys, std::string_view name) {
  auto found = keys.find(fmt::format("{}{}", kRegistryPrefix, name));
  if (found == keys.end() && std::ranges::count(RegistrySettings::kKeys, name) > 0) found = keys.find(name);
  return found == keys.end() ? "" : std::string(trim(found->second));
}

ConfigResult<> add_registry_url(const std::string& text, RegistrySettings& settings) {
  const auto parsed = boost::urls::parse_absolute_uri(text);
  if (!parsed || parsed->encoded_host().empty() || parsed->has_query() ||
      (parsed->scheme_id() != boost::urls::scheme::http && parsed->scheme_id() != boost::urls::scheme::https))
    return invalid_config(
        "schema.registry.url must be a list of http://HOST[:PORT][/PATH] or https://HOST[:PORT][/PATH]");
  boost::urls::url url(*parsed);
  if (url.has_userinfo()) settings.authorization = basic_authorization(url.user(), url.password());
  std::string& added = settings.urls.emplace_back(url.remove_userinfo().c_str());
  while (added.ends_with('/')) added.pop_back();
  return {};
}

ConfigResult<> read_registry_credentials(const ConfigMap& keys, RegistrySettings& settings) {
  const std::string basic_source = registry_value(keys, "basic.auth.credentials.source");
  if (!basic_source.empty() && basic_source != "USER_INFO" && basic_source != "URL")
    return invalid_config("basic.auth.credentials.source must be USER_INFO or URL");
  const std::string bearer_source = registry_value(keys, "bearer.auth.credentials.source");
  if (!bearer_source.empty() && bearer_source != "STATIC_TOKEN")
    return invalid_config("bearer.auth.credentials.source must be STATIC_TOKEN");
  if (const std::string user = registry_value(keys, "basic.auth.user.info"); !user.empty()) {
    const std::size_t colon = user.find(':');
    if (colon == std::string::npos) return invalid_config("schema.registry.basic.auth.user.info must be USER:PASSWORD");
    settings.authorization = basic_authorization(user.substr(0, colon), user.substr(colon + 1));
  }
  const std::string token = registry_value(keys, "bearer.auth.token");
  if (token.empty()) return {};
  if (!settings.authorization.empty())
    return invalid_config("schema.registry.bearer.auth.token cannot be used together with a password");
  if (!std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
    return invalid_config("schema.registry.bearer.auth.token must be printable ASCII without spaces");
  settings.authorization = fmt::format("Authorization: Bearer {}\r\n", token);
  return {};
}

}  // namespace

ConfigResult<RegistrySettings> RegistrySettings::read(const ConfigMap& keys) {
  RegistrySettings settings;
  for (const std::string& url : split_list(registry_value(keys, "url")))
    if (auto added = add_registry_url(url, settings); !added) return added.error();
  if (settings.urls.empty()) return settings;
  for (const auto& [key, value] : keys)
    if (key.starts_with(kRegistryPrefix) && std::ranges::count(kKeys, key) == 0)
      return invalid_config(key + " is not supported");
  if (auto read = read_registry_credentials(keys, settings); !read) return read.error();
  if (const std::string timeout = registry_value(keys, "timeout.ms"); !timeout.empty())
    settings.timeout_ms = parse_java_integer<int>(timeout).value_or(0);
  if (settings.timeout_ms <= 0) return invalid_config("schema.registry.timeout.ms must be a positive number");
  if (const std::string file = registry_value(keys, "ssl.ca.location"); !file.empty()) {
    auto pem = read_named_file(file);
    if (!pem) return invalid_config("schema.registry.ssl.ca.location: " + pem.error().message);
    if (pem->find("CERTIFICATE-----") == std::string::npos)
      return invalid_config(fmt::format("schema.registry.ssl.ca.location: {} has no certificate in PEM", file));
    settings.trusted_pem = std::move(*pem);
  }
  return settings;
}

}  // namespace muir::server
