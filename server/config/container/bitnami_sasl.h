#pragma once

#include "server/config/container/container_files.h"
#include "server/config/container/environment_settings.h"

namespace muir::server {

// Adds the users of bitnami/kafka, KAFKA_CLIENT_USERS and those of brokers and controllers, to the listeners that speak
// SASL: in their settings for PLAIN, and for the first format for SCRAM.  Fails if users and passwords differ in
// number, or if a mounted kafka_jaas.conf would be ignored.
ConfigResult<> add_bitnami_sasl(const Environment& environment, const ContainerFiles& files,
                                EnvironmentSettings& settings);

// Returns the users of the variables as `muir format --add-scram` takes them, for the SCRAM mechanisms that `keys` give
// to clients, brokers and controllers.  Fails if users and passwords differ in number.
ConfigResult<std::vector<std::string>> bitnami_scram_users(const Environment& environment, const ConfigMap& keys);

}  // namespace muir::server
