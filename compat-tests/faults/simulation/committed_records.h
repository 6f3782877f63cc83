#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/replica/partitions/partition.h"

namespace muir::simulation {

// The checksums of the batches of a log in [from, to).  Each has one record.
std::vector<std::uint32_t> checksums(storage::Log& log, Offset from, Offset to);

// The records that a leader has committed or a client was told of.  None of them may disappear from the log.
// Owner: the Cluster.
class CommittedRecords {
 public:
  // Looks at a leader: a new one must have everything that was committed before it, and its high watermark never moves
  // back.  Returns what is wrong.
  std::string look_at(server::Partition& leader, NodeId node);
  // Returns what is wrong with a log that is complete.
  std::string compare(const server::PartitionKey& key, storage::Log& log) const;
  // A client was told that its batch is at `offset`.
  void acknowledge(const server::PartitionKey& key, Offset offset, std::uint32_t checksum) {
    acknowledged_[key].emplace(offset, checksum);
  }

  std::size_t size() const;
  Offset end_of(const server::PartitionKey& key) const;

 private:
  struct Reign {
    NodeId leader;
    Offset high_watermark;
  };

  std::map<server::PartitionKey, std::vector<std::uint32_t>> committed_;
  std::map<server::PartitionKey, std::map<Offset, std::uint32_t>> acknowledged_;
  std::map<std::pair<server::PartitionKey, Epoch>, Reign> reigns_;
};

}  // namespace muir::simulation
