#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "auth/tls/base/tls_settings.h"
#include "server/admin/strimzi/reporter_format.h"
#include "server/config/files/config_error.h"

namespace muir::server {

// An HTTP port that a Java agent or a plug-in opens in Strimzi's image.  It serves either the state of the broker or
// the metrics, and never the console or its API.
struct StatusPort {
  enum class Content : std::uint8_t { state, metrics };

  Content content{};
  std::string key;   // The setting that asks for the port.
  std::string host;  // Empty: all interfaces.
  std::uint16_t port = 0;
  std::optional<auth::TlsSettings> tls{};
  std::optional<ReporterFormat> format{};  // None: all metrics, with Muir's names.
};

// Returns the ports of muir.strimzi.agent.config and muir.metrics.listener.  Blocks while it reads the agent's Secrets
// from Kubernetes.
ConfigResult<std::vector<StatusPort>> read_status_ports(const ConfigMap& settings);

// Returns the port of Strimzi's metrics reporter, or none if that is not enabled.  After an error the node starts
// without the port.
ConfigResult<std::optional<StatusPort>> read_reporter_port(const ConfigMap& settings);

}  // namespace muir::server
