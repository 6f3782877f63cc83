#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

inline constexpr const char* kMetadataDirectory = "__cluster_metadata-0";

// The root directories of a machine's own disks, by their names.
using Backup = std::map<std::string, InodePtr>;
Backup back_up(const Cluster& cluster, const Node& node);

// Remembers the batches of a segment whose base offset a fault has overwritten.  Their checksum is still valid, so they
// would pass for a copy of the batch at that offset.
void note_damaged_offsets(std::string_view before, std::string_view after);

// Knows from the files which replicas have each batch intact.  It is created before a fault changes the disks of a
// stopped node.
class IntactCopies {
 public:
  IntactCopies(Cluster& cluster, Node& node) : cluster_(cluster), node_(node), before_(back_up(cluster, node)) {}

  // Undoes the changes in the partitions where they have destroyed the last copy of a batch, or else all changes.
  void restore_last_copies();
  // Allows the loss of uncommitted batches at the end of a log.
  bool may_lose_tail = false;
  // Returns whether the node has the last copy of a batch on this disk, or on any.
  bool has_last_copy(const std::string& disk = "") const;

 private:
  // Returns the directories of the partitions that have lost a last copy.
  std::vector<std::string> find_losses(const Backup& after) const;

  Cluster& cluster_;
  Node& node_;
  const Backup before_;
};

// Returns whether a majority of the voters has all the metadata of a stopped node without it.  The voters then no
// longer change.
bool may_lose_metadata(Cluster& cluster, Node& node);
// Returns the epoch and the offset of the last record in the metadata log of a node.
std::pair<Epoch, Offset> last_metadata_of(const Cluster& cluster, const Node& node);

}  // namespace muir::simulation
