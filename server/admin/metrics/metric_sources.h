#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "server/request/services.h"

namespace muir::server {

class Controller;
class NetServer;
class NodeSecurity;

// The parts of a process from which the metrics are read.  They outlive the collector.
struct MetricSources {
  Services& services;
  const NetServer& net;
  const Controller* controller = nullptr;               // Null unless the process is a controller.
  std::shared_ptr<const NodeSecurity> broker_security;  // To ask other brokers for their offsets.

  // Runs a task on a shard and blocks until it has ended.
  std::function<void(Shard&, std::function<Task<void>()>)> run_on;
};

}  // namespace muir::server
