#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/cluster_client.h"
#include "compat-tests/faults/simulation/cluster/format_choices.h"
#include "compat-tests/faults/simulation/system/disk.h"

namespace muir::simulation {

inline constexpr std::uint16_t kClientPort = 9092;
inline constexpr std::uint16_t kControllerPort = 9093;
inline constexpr std::uint16_t kSaslPort = 9094;
inline constexpr std::uint16_t kReplicationPort = 9095;
inline constexpr std::uint16_t kAdminPort = 9644;
inline constexpr std::uint16_t kProxyPort = 19092;
inline constexpr const char* kClusterId = "c2ltdWxhdGVkLWNsdXN0ZQ";

// The nodes and the settings of one seed's cluster.
struct Layout {
  static Layout draw(Random random);

  // Nodes are numbered from 1.  The brokers come first, and the controllers last.  Those in between have both roles.
  bool is_broker(int node) const { return node <= brokers; }
  bool is_controller(int node) const { return node > nodes - controllers; }
  std::string host_of(int node) const { return name + "-" + std::to_string(node); }
  std::string bootstrap_servers() const;

  Settings settings_of(int node) const;
  // Returns the value of `muir format --initial-controllers`.
  std::string initial_controllers() const;
  std::string describe() const;

  std::string name = "node";
  std::string cluster_id = kClusterId;
  int nodes = 3;
  int brokers = 3;
  int controllers = 3;
  bool has_dynamic_quorum = false;
  bool has_proxy = false;
  bool has_free_faults = false;           // Only the last intact copy of a record is protected (IntactCopies).
  bool has_replication_listener = false;  // Otherwise the brokers use the listener of the clients.
  bool syncs_every_record = false;
  std::vector<std::string> data_disks;  // The log directory on the disk NAME is /NAME.
  std::string metadata_disk;
  std::chrono::milliseconds session{};
  Settings common;              // For all nodes.
  std::map<int, Settings> own;  // For single nodes.  They do not override `common`.
  FormatChoices format;
  std::shared_ptr<Disk> store;  // Null without tiered storage.
};

}  // namespace muir::simulation
