#pragma once

#include <functional>
#include <optional>
#include <string>

#include "server/config/files/config_error.h"
#include "server/config/kubernetes/resource_data.h"
#include "wire/base/read_file.h"

namespace muir::server {

// Where the values of variables come from.
struct ConfigSources {
  std::function<FileText(const std::string& path)> file;
  std::function<std::optional<std::string>(const std::string& name)> environment;  // None: not set.
  // For Strimzi's KubernetesSecretConfigProvider and KubernetesConfigMapConfigProvider, which are built in too.
  std::function<kubernetes::DataResult(kubernetes::ResourceKind, const std::string& path)> resource;
};

// The files, the environment and the Kubernetes API server of this process.
ConfigSources process_sources();

// Puts values in the place of `${provider:path:key}` and `${provider:key}` in the operator's own file, so that
// passwords can stand elsewhere (KIP-297, KIP-421, KIP-887): the providers that `config.providers` names, of Kafka's
// classes FileConfigProvider, DirectoryConfigProvider and EnvVarConfigProvider, with their allowed.paths and
// allowlist.pattern. A variable of no provider, or without a value, stays as it is, as in Kafka.  The keys of the
// providers stay, for DescribeConfigs to show them.  Fails on a class that is not built in, and on a file that
// cannot be read or is not UTF-8. Never used for what a client sets (CVE-2024-31141).
// With `fallback` it does not fail: a key with an unreadable variable is as in that map.
ConfigResult<> resolve_variables(ConfigMap& given, const ConfigSources& sources, const ConfigMap* fallback = nullptr);

}  // namespace muir::server
