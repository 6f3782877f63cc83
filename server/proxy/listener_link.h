#pragma once

#include <memory>
#include <string>

#include "server/proxy/route_settings.h"

namespace muir::server {

// The settings of a listener that follows a link.  Secret: never logged.
struct ListenerLink {
  static constexpr std::size_t kIdBytesMax = 150;

  // Returns null if `keys` name no link.  They are those from which `upstream` was read.
  static ConfigResult<std::shared_ptr<ListenerLink>> read(const ConfigMap& keys, const RouteSettings& upstream,
                                                          const Endpoint& advertised);

  std::string name;
  std::string proxy_id;
  bool is_required = true;  // Otherwise a proxy that cannot reach the link at its start uses the upstream cluster.
  RouteSettings destination;
  RouteSettings polled_upstream;
  RouteSettings polled_destination;
};

}  // namespace muir::server
