#include "server/config/tiering/store_options.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/tiered_keys.h"
#include "server/config/keys/tiered_url.h"
#include "wire/base/closest_name.h"

namespace muir::server {
namespace {

ConfigResult<> check_backend(const StoreOptions& options) {
  constexpr const char* kKey = "storage.backend.class";
  const std::string name = options.text(kKey);
  if (name == kAivenFileBackend || name == kAivenS3Backend || name == kAivenAzureBackend || name == kAivenGcsBackend)
    return {};
  return options.error(kKey, fmt::format("must be {}, {}, {} or {}", kAivenS3Backend, kAivenGcsBackend,
                                         kAivenAzureBackend, kAivenFileBackend));
}

ConfigResult<> check_option_name(const StoreOptions& options, const std::string& name) {
  if (name.starts_with("encryption.key.pairs.") &&
      (name.ends_with(".public.key.file") || name.ends_with(".private.key.file")))
    return {};
  std::vector<std::string_view> known;
  for (const ConfigKey& key : storage_manager_keys()) {
    if (key.name == name && key.sensitive() && options.text(name).empty()) return options.error(name, "is empty");
    if (key.name == name) return {};
    known.push_back(key.name);
  }
  if (name.starts_with("storage.proxy."))
    return options.error(name, "is not supported. Set https_proxy in the environment");
  const auto similar = closest_name(name, known);
  if (!similar) return options.error(name, "is unknown or not supported");
  return options.error(name, fmt::format("is unknown. Did you mean {}{}?", options.prefix, *similar));
}

}  // namespace

ConfigResult<StoreOptions> StoreOptions::read(const BrokerConfig& config) {
  StoreOptions options{storage_manager_prefix(config.given())};
  for (const auto& [name, value] : config.given())
    if (name.starts_with(options.prefix) && name != "remote.log.storage.manager.impl.prefix")
      options.given.emplace(name.substr(options.prefix.size()), trim(value));
  options.has_google_url = trim(setting_or(config.given(), kTieredUrlKey)).starts_with("gs:");
  if (auto backend = check_backend(options); !backend) return backend.error();
  auto values = KeyValues::parse(storage_manager_keys(), options.given);
  if (!values) return invalid_config(fmt::format("In the keys under {} {}", options.prefix, values.error().message));
  options.values = std::move(*values);
  for (const auto& entry : options.given)
    if (auto known = check_option_name(options, entry.first); !known) return known.error();
  if (options.values.boolean("key.prefix.mask"))
    return options.error("key.prefix.mask", "is not supported: log lines show the names of objects");
  return options;
}

std::string StoreOptions::text(std::string_view key) const {
  const auto at = given.find(key);
  return at == given.end() ? "" : at->second;
}

ConfigError StoreOptions::error(std::string_view key, std::string_view problem) const {
  return invalid_config(fmt::format("{}{} {}", prefix, key, problem));
}

}  // namespace muir::server
