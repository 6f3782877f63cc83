#pragma once

#include "server/kraft/channel/controller_channel.h"
#include "server/kraft/quorum/active_controller.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/runtime/service_groups.h"
#include "server/runtime/shard.h"

namespace muir::server {

// The parts that brokers and controllers have, and a proxy has not.  They outlive every connection.
struct NodeServices {
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::node;

  MetadataPublisher& publisher;
  ControllerChannel& controller;
  Shard& controller_shard;
  MetadataQuorum& quorum;  // Owner: the controller's shard.
  const ActiveController& active_controller;
};

}  // namespace muir::server
