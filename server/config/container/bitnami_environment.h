#pragma once

#include <string>

#include "server/config/container/container_files.h"
#include "server/config/container/environment_settings.h"

namespace muir::server {

// Returns where bitnami/kafka expects a mounted server.properties.
std::string bitnami_settings_file(const Environment& environment);

// Reads the variables of bitnami/kafka: KAFKA_CFG_NUM_PARTITIONS is num.partitions, and those of its own make the users
// and the certificates of listeners.  If a server.properties is mounted, no variable is a setting, as in that image.
//
// Its default passwords are public.  Muir has none: without a password in a variable there is no such user.
ConfigResult<EnvironmentSettings> read_bitnami_environment(Environment environment, const ContainerFiles& files,
                                                           bool has_settings_file);

}  // namespace muir::server
