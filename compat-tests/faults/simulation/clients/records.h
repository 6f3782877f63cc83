#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/cluster_client.h"

namespace muir::simulation {

// An empty key or value stands for null.
struct Record {
  std::int64_t offset = -1;
  std::string key;
  std::string value;
  std::int64_t timestamp = -1;
  std::int32_t leader_epoch = -1;
};

// Sends one record with acks=all and without a producer id, once.  Returns its offset if it was acknowledged.
std::optional<std::int64_t> produce_once(Connection& broker, const std::string& topic, std::int32_t partition,
                                         const std::string& value, Duration timeout = 3s);

// Returns the records of whole batches, without control records.  A wrong checksum is a violation.
std::vector<Record> records_of(ByteView batches);

// Returns all committed records of a partition.  Needs a healthy cluster.
std::vector<Record> read_partition(ClusterClient& client, const std::string& topic, std::int32_t partition);

}  // namespace muir::simulation
