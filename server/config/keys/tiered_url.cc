#include "server/config/keys/tiered_url.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/tiered_keys.h"

namespace muir::server {
namespace {

struct StoreScheme {
  std::string_view name;
  const char* backend;
  const char* bucket_key;
  const char* endpoint_key;
  std::string_view parameter;  // The only one besides `endpoint`.
  const char* parameter_key;
};

constexpr StoreScheme kStoreSchemes[] = {
    {"s3", kAivenS3Backend, "storage.s3.bucket.name", "storage.s3.endpoint.url", "region", "storage.s3.region"},
    {"gs", kAivenS3Backend, "storage.s3.bucket.name", "storage.s3.endpoint.url", "region", "storage.s3.region"},
    {"azure", kAivenAzureBackend, "storage.azure.container.name", "storage.azure.endpoint.url", "account",
     "storage.azure.account.name"},
};

ConfigError invalid_tiered_url(std::string_view why) {
  return invalid_config(fmt::format("Invalid value for configuration {}: {}", kTieredUrlKey, why));
}

// Returns the text before the separator, and leaves the text after it in `rest`.
std::string_view take_url_part(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

ConfigResult<ConfigMap> keys_of_directory(std::string_view path) {
  if (path.starts_with("//")) path.remove_prefix(2);
  if (!path.starts_with('/')) return invalid_tiered_url("a directory needs an absolute path, as in file:///mnt/tiered");
  return ConfigMap{{"storage.backend.class", kAivenFileBackend}, {"storage.root", std::string(path)}};
}

ConfigResult<ConfigMap> keys_of_bucket(const StoreScheme& scheme, std::string_view rest) {
  if (rest.find('@') != std::string_view::npos)
    return invalid_tiered_url("it must not contain credentials. Use the keys under rsm.config.storage. for them");
  std::string_view path = take_url_part(rest, '?');
  const std::string_view bucket = take_url_part(path, '/');
  if (bucket.empty()) return invalid_tiered_url("it names no bucket or container");
  ConfigMap keys{{"storage.backend.class", scheme.backend}, {scheme.bucket_key, std::string(bucket)}};
  if (!path.empty()) keys["key.prefix"] = std::string(path) + (path.ends_with('/') ? "" : "/");
  while (!rest.empty()) {
    std::string_view value = take_url_part(rest, '&');
    const std::string_view name = take_url_part(value, '=');
    if ((name != "endpoint" && name != scheme.parameter) || value.empty() ||
        value.find('?') != std::string_view::npos) {
      return invalid_tiered_url(
          fmt::format("the parameters of {}:// are {}=NAME and endpoint=URL", scheme.name, scheme.parameter));
    }
    keys[name == "endpoint" ? scheme.endpoint_key : scheme.parameter_key] = value;
  }
  return keys;
}

// Returns keys of the storage manager, without their prefix.
ConfigResult<ConfigMap> keys_of_store(std::string_view url) {
  const std::string_view name = take_url_part(url, ':');
  if (name == "file") return keys_of_directory(url);
  const auto* const scheme = std::ranges::find(kStoreSchemes, name, &StoreScheme::name);
  if (scheme != std::end(kStoreSchemes) && url.starts_with("//")) return keys_of_bucket(*scheme, url.substr(2));
  return invalid_tiered_url("use s3://BUCKET/PREFIX, gs://BUCKET/PREFIX, azure://CONTAINER/PREFIX or file:///PATH");
}

}  // namespace

ConfigResult<> expand_tiered_url(ConfigMap& keys) {
  const auto at = keys.find(kTieredUrlKey);
  const std::string_view url = at == keys.end() ? "" : trim(at->second);
  if (url.empty()) return {};
  const auto of_store = keys_of_store(url);
  if (!of_store) return of_store.error();
  const std::string prefix = storage_manager_prefix(keys);
  ConfigMap implied{{"remote.log.storage.system.enable", "true"},
                    {"remote.log.storage.manager.class.name", kAivenStorageManager}};
  for (const auto& [name, value] : *of_store) implied[prefix + name] = value;
  for (const auto& [name, value] : implied) {
    const std::string_view given = trim(keys.emplace(name, value).first->second);
    if (given == value || (name.ends_with(".enable") && to_lower(given) == value)) continue;
    return invalid_config(fmt::format("{} contradicts {}: remove one of them", name, kTieredUrlKey));
  }
  keys.emplace(prefix + "chunk.size", "4194304");  // Aiven's plug-in has no default.
  if (url.starts_with("gs:")) {
    keys.emplace(prefix + "storage.s3.endpoint.url", "https://storage.googleapis.com");
    keys.emplace(prefix + "storage.s3.region", "auto");
  }
  if (keys.contains(prefix + "storage.s3.endpoint.url"))
    keys.emplace(prefix + "storage.s3.path.style.access.enabled", "true");
  return {};
}

}  // namespace muir::server
