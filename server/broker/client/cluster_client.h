#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "server/transport/node_client.h"
#include "storage/replication/truncation.h"
#include "wire/base/uuid.h"

namespace muir::server {

// Why a call to a leader has failed.
struct CallError {
  bool has_response() const {
    return code != wire::ErrorCode::NETWORK_EXCEPTION && code != wire::ErrorCode::UNSUPPORTED_VERSION;
  }

  wire::ErrorCode code = wire::ErrorCode::NONE;  // The code that a Kafka client would get.
  std::string message;                           // For the log.
};
template <class T = void>
using CallResult = BasicResult<T, CallError>;

struct NamedPartition {
  std::string topic;
  PartitionId index{0};
};

// The requests with which a broker reads or writes one partition at its leader, in its own cluster or in another one.
// A subclass knows the leaders and owns the connections.  No request is repeated.  Arguments outlive the tasks.
class ClusterClient {
 public:
  static constexpr std::int32_t kFetchBytes = 256 << 10;

  struct Leader {
    Uuid topic_id;  // Zero if the topic is unknown.
    NodeId node = kNoNode;
    Epoch epoch = kNoEpoch;  // If it is set, a broker with other metadata rejects the request.
  };
  struct Fetched {
    OwnedBytes batches;  // The last one may be incomplete.
    Offset high_watermark;
  };

  virtual ~ClusterClient() = default;

  virtual Leader leader_of(const NamedPartition& partition) const = 0;

  // Returns committed batches.  Waits up to `wait` if there are none.
  virtual Task<CallResult<Fetched>> fetch(const NamedPartition& partition, Offset from, std::chrono::milliseconds wait);

  // Returns the offset for a special timestamp of ListOffsets, or -1.  A new leader tells the latest offset only when
  // its high watermark has caught up.
  virtual Task<CallResult<Offset>> list_offset(const NamedPartition& partition, std::int64_t timestamp);

  // Appends one valid batch with acks=all, and returns the offset after it.  After a failure it may still be committed.
  virtual Task<CallResult<Offset>> produce(const NamedPartition& partition, MutableByteView batch,
                                           std::chrono::milliseconds commit_timeout);

  // Returns the highest epoch up to `epoch` in the log of the leader, which is another broker, and its end.
  Task<CallResult<storage::EpochEnd>> end_of_epoch(const NamedPartition& partition, Epoch epoch, NodeId replica);

 protected:
  static CallError no_leader() { return {wire::ErrorCode::LEADER_NOT_AVAILABLE, "the topic has no leader"}; }

 private:
  // Fails with no_leader() for kNoNode.  `wait` is how long the request allows the leader to wait.
  virtual Task<CallResult<ResponseFrame>> send(NodeId leader, MessagePair messages, std::chrono::milliseconds wait) = 0;
};

}  // namespace muir::server
