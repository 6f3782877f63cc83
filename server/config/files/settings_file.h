#pragma once

#include <string>
#include <vector>

#include "server/config/files/config_error.h"

namespace muir::server {

// Settings as an operator gives them.
struct GivenSettings {
  ConfigMap keys;
  std::vector<std::string> warnings;  // About how the file was read, one line each.
};

// Reads server.properties, or the client settings of Kafka's tools, as Kafka does: `config.providers` are resolved, and
// `overrides` (key=value) put over the file.  Blocking.  Every failure names the file and the cause.
ConfigResult<GivenSettings> read_settings_file(const std::string& file, const std::vector<std::string>& overrides = {});

// The same for the text of such a file.  Warnings call it `source`.  `fallback` is for resolve_variables().
ConfigResult<GivenSettings> read_settings_text(const std::string& source, const std::string& text,
                                               const std::vector<std::string>& overrides = {},
                                               const ConfigMap* fallback = nullptr);

ConfigResult<ConfigMap> with_overrides(ConfigMap keys, const std::vector<std::string>& overrides);

}  // namespace muir::server
