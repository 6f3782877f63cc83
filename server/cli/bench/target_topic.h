#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/cli/bench/workload.h"
#include "server/client/connection/broker_client.h"
#include "server/client/connection/client_error.h"
#include "wire/base/ids.h"
#include "wire/base/uuid.h"

namespace muir::server {

// The topic under load, as the cluster described it when the test began.
struct TargetTopic {
  struct Partition {
    PartitionId id;
    std::string leader;  // host:port
    Offset start_offset;
    Offset end_offset;
  };

  std::string name;
  Uuid id;
  std::vector<Partition> partitions;  // In the order of their ids.
};

// Creates the topic if the workload requests it, waits until all its partitions have leaders, and reads their offsets.
// Fails if the topic does not exist, or has another number of partitions than requested.
ClientResult<TargetTopic> prepare_topic(BrokerClient& client, const Workload& workload);

// Updates the offsets of the partitions in `topic`.
ClientResult<> read_offsets(TargetTopic& topic, const Dialer& dialer);

// Deletes the topic from the cluster.
ClientResult<> delete_topic(BrokerClient& client, const TargetTopic& topic);

// The producer id and epoch of one idempotent producer.
struct ProducerIdentity {
  ProducerId id = kNoProducerId;
  std::int16_t epoch = -1;
};
ClientResult<ProducerIdentity> init_producer_id(BrokerClient& client);

}  // namespace muir::server
