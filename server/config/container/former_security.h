#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/container/container_files.h"

namespace muir::server {

// Version 0.1.0 applied the rules of bitnami/kafka if any variable of that image was set, and read no other file than
// that of bitnami_settings_file().  Those rules require TLS client certificates, among other things.
//
// Fails if `text`, the settings of today's rules, lacks a protection that the same container had with those rules.
// `file` and `overrides` are those of the command line.  Blocking.
ConfigResult<> check_former_security(const std::string& text, const Environment& environment,
                                     const ContainerFiles& files, const std::optional<std::string>& file,
                                     const std::vector<std::string>& overrides);

}  // namespace muir::server
