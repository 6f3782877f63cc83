#pragma once

#include "server/config/container/container_files.h"
#include "server/config/container/environment_settings.h"

namespace muir::server {

// Adds the settings about TLS that bitnami/kafka derives for listeners that speak it: the key store and the trust store
// that are mounted under the names of that image, their password, and which clients need a certificate.
ConfigResult<> add_bitnami_tls(const Environment& environment, const ContainerFiles& files, VariableLines& lines);

}  // namespace muir::server
