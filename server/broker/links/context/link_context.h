#pragma once

#include <chrono>

#include "server/config/broker_config.h"
#include "server/metadata/calls/link_call.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/image/metadata_image.h"
#include "server/metadata/links/link_change.h"
#include "wire/base/task.h"

namespace muir::server {

class ControllerChannel;
class Pool;
class Shard;
class TenantStore;
struct BrokerServices;
struct Services;

// The broker as the parts of links use it.  It outlives them, and is used on the first shard.  All waits have a
// limit, and end when the broker stops.
class LinkContext {
 public:
  // Returns the image that all subscribers have applied.
  virtual MetadataImagePtr image() const = 0;
  virtual const BrokerConfig& config() const = 0;
  virtual const std::string& cluster_id() const = 0;
  virtual const Services& services() const = 0;
  virtual BrokerServices& broker() const = 0;
  virtual ControllerChannel& controller() const = 0;
  virtual TenantStore* tenants() const = 0;  // Null on a broker without tenants.
  virtual Shard& shard() const = 0;
  virtual Pool& pool() const = 0;

  // Returns when image() has the change.  After a failure it may still be committed.  A failed condition is not final.
  virtual Task<LinkResult<>> change(LinkChange change) = 0;

  // Calls a broker of this cluster, which may be this one.  That broker first catches up with this one's image().
  // Calls do not wait for each other.
  virtual Task<LinkReply> call(NodeId broker, LinkCall call, std::chrono::milliseconds timeout) = 0;

 protected:
  ~LinkContext() = default;
};

}  // namespace muir::server
