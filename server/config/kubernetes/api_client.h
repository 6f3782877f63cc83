#pragma once

#include <string>

#include "server/config/kubernetes/resource_data.h"

namespace muir::server::kubernetes {

// Reads the resource `[NAMESPACE/]NAME` from the API server of this pod, with the pod's service account.  The variables
// KUBERNETES_* of docs/start/strimzi.md override both.  Repeats the request while the server is unreachable or
// overloaded, and blocks for 10 seconds at most by default.  An error names the resource and the cause.
DataResult read_resource(ResourceKind kind, const std::string& path);

}  // namespace muir::server::kubernetes
