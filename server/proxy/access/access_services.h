#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "wire/base/ids.h"
#include "wire/base/result.h"
#include "wire/base/task.h"
#include "wire/base/uuid.h"
#include "wire/codec/any_message.h"

namespace muir::server {

class ClusterMemory;

// The partitions that a client has added to its share session, and that the proxy has kept out of the broker's.
using WithheldPartitions = std::map<Uuid, std::set<std::int32_t>>;

// The parts of the proxy that the checks of one request need.  Used on the shard of the client's connection.
class AccessServices {
 public:
  // Sends `request` to the upstream broker `node` with the proxy's credentials, and decodes its response.  kNoNode
  // stands for the broker of the client's connection.  The views in `response` live as long as the client's request.
  // Fails with wire::Errc::unsupported_version, and does not send the request, if the broker lacks the version.
  virtual Task<Result<>> call(NodeId node, std::int16_t version, const wire::AnyMessage& request,
                              wire::AnyMessage& response) = 0;

  // Returns the same object for all clients of one upstream cluster.
  virtual ClusterMemory& cluster_memory() = 0;

  // Returns the same object for all requests of one connection.
  virtual WithheldPartitions& withheld_partitions() = 0;

 protected:
  ~AccessServices() = default;
};

}  // namespace muir::server
