#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "compat-tests/faults/simulation/workloads/partition_history.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::simulation {

// A consumer without a group that adds what it reads to the history of a topic.  Owner: one thread.
class LiveReader {
 public:
  struct Options {
    IsolationLevel isolation = IsolationLevel::read_uncommitted;
    bool uses_sessions = false;
    int version_min = 4;                                                    // Applies to Fetch.
    std::function<void(const PartitionHistory&, const Record&)> on_record;  // Optional.
    std::vector<server::NodeAddress> racks;                                 // As in WorkloadContext.
  };

  // `topic` outlives the reader.
  LiveReader(ClusterClient client, TopicHistory& topic, Options options);

  // Fetches once from one leader, sometimes at an earlier offset.  Returns false after an error.
  bool poll();
  // Reads each partition up to its known end.  Needs a healthy cluster.
  void catch_up();

  ClusterClient& client() { return client_; }

 private:
  using Positions = std::map<std::int32_t, std::int64_t>;  // By partition.

  struct Session {
    std::int32_t id = 0;
    std::int32_t epoch = 0;
    Positions positions;  // As the broker knows them.
  };

  bool fetch_from_leader_of(const PartitionName& partition);
  wire::FetchRequest request_for(const Positions& wanted, const Session& session, Uuid topic_id) const;
  bool consume(const wire::FetchResponse& response, const Positions& wanted);
  bool consume(const wire::FetchResponse::PartitionData& fetched);
  void reset_position(const PartitionName& partition);

  ClusterClient client_;
  TopicHistory& topic_;
  Options options_;
  std::int16_t version_;
  std::int32_t partition_bytes_max_;
  std::int32_t wait_ms_;
  Positions positions_;
  std::string rack_;
  std::int32_t preferred_replica_ = -1;  // The broker that the last response has named (KIP-392).
  std::vector<PartitionName> out_of_range_;
  std::map<std::string, Session> sessions_;  // By the address of the broker.
};

}  // namespace muir::simulation
