#include "server/config/files/config_providers.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/config/files/config_text.h"
#include "server/config/files/properties.h"
#include "server/config/kubernetes/api_client.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

constexpr std::string_view kProviders = "config.providers";

enum class ProviderKind : std::uint8_t { file, directory, environment, secret, config_map, node };

constexpr std::pair<std::string_view, ProviderKind> kClasses[] = {
    {"org.apache.kafka.common.config.provider.FileConfigProvider", ProviderKind::file},
    {"org.apache.kafka.common.config.provider.DirectoryConfigProvider", ProviderKind::directory},
    {"org.apache.kafka.common.config.provider.EnvVarConfigProvider", ProviderKind::environment},
    {"io.strimzi.kafka.KubernetesSecretConfigProvider", ProviderKind::secret},
    {"io.strimzi.kafka.KubernetesConfigMapConfigProvider", ProviderKind::config_map},
    {"muir.KubernetesNodeConfigProvider", ProviderKind::node},
};

struct Provider {
  ProviderKind kind{};
  std::vector<std::string> allowed_paths;   // Empty: every path.
  std::shared_ptr<re2::RE2> allowed_names;  // Null: every name.
  std::string separator = "\n";             // Between the values of a Kubernetes resource that match a pattern.

  // Returns nothing if the provider does not read from Kubernetes.
  std::optional<kubernetes::ResourceKind> resource_kind() const {
    if (kind == ProviderKind::secret) return kubernetes::ResourceKind::secret;
    if (kind == ProviderKind::config_map) return kubernetes::ResourceKind::config_map;
    if (kind == ProviderKind::node) return kubernetes::ResourceKind::node;
    return std::nullopt;
  }
};
using Providers = std::map<std::string, Provider, std::less<>>;

ConfigResult<Provider> read_provider(const ConfigMap& given, const std::string& name) {
  const std::string prefix = fmt::format("{}.{}.", kProviders, name);
  const std::string class_name = setting_or(given, prefix + "class");
  const auto known = std::ranges::find(kClasses, class_name, [](const auto& entry) { return entry.first; });
  if (known == std::ranges::end(kClasses))
    return ConfigError{ConfigError::Kind::unprotected,
                       fmt::format("{}class={} is not supported by this version: classes are not loaded; use "
                                   "FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider, or Strimzi's "
                                   "providers for Kubernetes",
                                   prefix, class_name)};
  Provider provider{known->second, split_list(setting_or(given, prefix + "param.allowed.paths")), nullptr};
  if (const auto at = given.find(prefix + "param.separator"); at != given.end()) provider.separator = at->second;
  const std::string pattern = setting_or(given, prefix + "param.allowlist.pattern");
  if (!pattern.empty()) {
    provider.allowed_names = std::make_shared<re2::RE2>(pattern, re2::RE2::Quiet);
    if (!provider.allowed_names->ok())
      return invalid_config(fmt::format("{}param.allowlist.pattern is not a valid regular expression", prefix));
  }
  return provider;
}

// Whether `path` is one of those or below one, whatever dots are in it.
bool is_allowed(const Provider& provider, const std::string& path) {
  if (provider.allowed_paths.empty()) return true;
  const auto normal = std::filesystem::path(path).lexically_normal();
  return std::ranges::any_of(provider.allowed_paths, [&](const std::string& allowed) {
    auto base = std::filesystem::path(allowed).lexically_normal();
    if (!base.has_filename()) base = base.parent_path();  // A trailing slash.
    return std::mismatch(base.begin(), base.end(), normal.begin(), normal.end()).first == base.end();
  });
}

bool is_utf_8(const std::string& text) { return wire::replace_invalid_utf8(text) == text; }

ConfigError unreadable(const std::string& path, std::string_view why) {
  return invalid_config(fmt::format("Could not read properties from file {}: {}", path, why));
}

// The values of one file or resource are read once, however many variables name it.
class Resolver {
 public:
  Resolver(const Providers& providers, const ConfigSources& sources) : providers_(providers), sources_(sources) {}

  ConfigResult<std::string> resolve(const std::string& key, const std::string& text) {
    static const re2::RE2 kVariable(R"(\$\{([^}:]*):(?:([^}]*):)?([^}:]*)\})");
    std::string resolved;
    is_from_kubernetes_ = false;
    std::string_view rest = text;
    re2::StringPiece found[4];
    while (
        kVariable.Match(re2::StringPiece(rest.data(), rest.size()), 0, rest.size(), re2::RE2::UNANCHORED, found, 4)) {
      const auto begin = static_cast<std::size_t>(found[0].data() - rest.data());
      resolved.append(rest.substr(0, begin));
      const auto value = look_up(std::string(found[1]), std::string(found[2]), std::string(found[3]));
      if (!value) return value.error();
      resolved.append(value->value_or(std::string(found[0])));
      rest = rest.substr(begin + found[0].size());
    }
    resolved.append(rest);
    // Kafka rejects such a trust store.  Here an empty one would stand for the authorities of the system.
    if (is_from_kubernetes_ && key.ends_with("truststore.certificates") && trim(resolved).empty())
      return invalid_value(key, text, "No key with a certificate matches");
    return resolved;
  }

 private:
  using Value = ConfigResult<std::optional<std::string>>;

  Value look_up(const std::string& name, const std::string& path, const std::string& key) {
    const auto at = providers_.find(name);
    if (at == providers_.end()) return std::optional<std::string>();
    const Provider& provider = at->second;
    if (const auto kind = provider.resource_kind()) return read_from_kubernetes(provider, *kind, path, key);
    if (provider.kind == ProviderKind::environment) {
      if (!path.empty())
        return invalid_config("Path is not supported for EnvVarConfigProvider, invalid value '" + path + "'");
      if (provider.allowed_names && !re2::RE2::FullMatch(key, *provider.allowed_names))
        return std::optional<std::string>();
      return sources_.environment(key);
    }
    if (path.empty() || !is_allowed(provider, path)) return std::optional<std::string>();
    return provider.kind == ProviderKind::directory ? read_entry(path, key) : read_property(path, key);
  }

  // A file of the directory itself: no name leads out of it.
  Value read_entry(const std::string& path, const std::string& key) {
    if (key.empty() || key == "." || key == ".." || key.find('/') != std::string::npos)
      return std::optional<std::string>();
    const auto text = sources_.file(path + "/" + key);
    if (!text) return std::optional<std::string>();
    if (!is_utf_8(*text)) return invalid_config(fmt::format("Could not read file {}/{}: it is not UTF-8", path, key));
    return std::optional(*text);
  }

  Value read_property(const std::string& path, const std::string& key) {
    auto file = files_.find(path);
    if (file == files_.end()) {
      const auto text = sources_.file(path);
      if (!text) return unreadable(path, text.error().message);
      if (!is_utf_8(*text)) return unreadable(path, "it is not UTF-8");
      auto parsed = parse_properties(*text, TextEncoding::utf_8);
      if (!parsed) return unreadable(path, parsed.error().message);
      file = files_.emplace(path, std::move(*parsed)).first;
    }
    const auto value = file->second.find(key);
    return value == file->second.end() ? std::nullopt : std::optional(value->second);
  }

  // Unlike Kafka's providers, Strimzi's replace a variable without a value by an empty text.
  Value read_from_kubernetes(const Provider& provider, kubernetes::ResourceKind kind, const std::string& path,
                             const std::string& pattern) {
    is_from_kubernetes_ = true;
    if (!kubernetes::is_key_pattern(pattern))
      return invalid_config(fmt::format("{}:{} is not a key, or a pattern with *, ? and [...]", path, pattern));
    auto resource = resources_.find({kind, path});
    if (resource == resources_.end())
      resource = resources_.emplace(std::pair(kind, path), sources_.resource(kind, path)).first;
    if (!resource->second) return invalid_config(resource->second.error());
    return std::optional(kubernetes::join_matching(*resource->second, pattern, provider.separator));
  }

  const Providers& providers_;
  const ConfigSources& sources_;
  std::map<std::string, ConfigMap> files_;
  std::map<std::pair<kubernetes::ResourceKind, std::string>, kubernetes::DataResult> resources_;
  bool is_from_kubernetes_ = false;  // Of the value that is being resolved.
};

}  // namespace

ConfigSources process_sources() {
  return {.file = [](const std::string& path) { return read_named_file(path); },
          .environment = [](const std::string& name) -> std::optional<std::string> {
            const char* value = std::getenv(name.c_str());
            return value == nullptr ? std::nullopt : std::optional<std::string>(value);
          },
          .resource = kubernetes::read_resource};
}

ConfigResult<> resolve_variables(ConfigMap& given, const ConfigSources& sources, const ConfigMap* fallback) {
  const auto named = given.find(kProviders);
  if (named == given.end()) return {};
  Providers providers;
  for (const std::string& name : split_list(named->second)) {
    auto provider = read_provider(given, name);
    if (!provider && fallback == nullptr) return provider.error();
    if (provider) providers[name] = std::move(*provider);
  }
  Resolver resolver(providers, sources);
  for (auto at = given.begin(); at != given.end();) {
    auto resolved = resolver.resolve(at->first, at->second);
    if (!resolved && fallback == nullptr) return resolved.error();
    if (!resolved && fallback->contains(at->first)) resolved = fallback->at(at->first);
    if (resolved) at->second = std::move(*resolved);
    at = resolved ? std::next(at) : given.erase(at);
  }
  return {};
}

}  // namespace muir::server
