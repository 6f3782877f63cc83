#pragma once

#include <string>
#include <vector>

#include "server/config/container/container_files.h"
#include "server/config/container/environment_settings.h"

namespace muir::server {

// Returns where bitnami/kafka expects a mounted server.properties.
std::string bitnami_settings_file(const Environment& environment);

// Returns the settings with which bitnami/kafka gives its internal topics one replica.
ConfigMap bitnami_replication_defaults();

// Returns the SCRAM users for the first format of a node whose settings, `keys`, come from a mounted file.  There are
// none without KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS, which Bitnami's Helm chart sets.
ConfigResult<std::vector<std::string>> bitnami_users_for_file(Environment environment, const ContainerFiles& files,
                                                              const ConfigMap& keys);

// Reads the variables of bitnami/kafka: KAFKA_CFG_NUM_PARTITIONS is num.partitions, and those of its own make the users
// and the certificates of listeners.  If a server.properties is mounted, no variable is a setting, as in that image.
//
// Its default passwords are public.  Muir has none: without a password in a variable there is no such user.
ConfigResult<EnvironmentSettings> read_bitnami_environment(Environment environment, const ContainerFiles& files,
                                                           bool has_settings_file);

}  // namespace muir::server
