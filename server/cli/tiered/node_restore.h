#pragma once

#include <string>
#include <vector>

#include "server/config/tiering/tiered_store.h"

namespace muir::server {

struct RestoreOptions {
  std::vector<std::string> topics;  // Names or ids.  Empty: all.
  std::string replicas;             // Node ids with commas.  Empty: this node.
  std::string lineage;
  bool accepts_loss = false;
  bool executes = false;
};

// Prints the topics that the store has, and writes them into the directories of a node that has never run.
// Never changes the store.
ConfigResult<> restore_node(const BrokerConfig& config, const TieredStore& store, const RestoreOptions& options);

}  // namespace muir::server
