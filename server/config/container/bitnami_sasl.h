#pragma once

#include "server/config/container/container_files.h"
#include "server/config/container/environment_settings.h"

namespace muir::server {

// Adds the users of bitnami/kafka, KAFKA_CLIENT_USERS and those of brokers and controllers, to the listeners that speak
// SASL: in their settings for PLAIN, and for the first format for SCRAM.  Fails if users and passwords differ in
// number, or if a mounted kafka_jaas.conf would be ignored.
ConfigResult<> add_bitnami_sasl(const Environment& environment, const ContainerFiles& files,
                                EnvironmentSettings& settings);

}  // namespace muir::server
