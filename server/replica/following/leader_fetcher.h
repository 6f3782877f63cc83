#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "server/config/broker_config.h"
#include "server/replica/following/followed_partitions.h"
#include "server/replica/following/leader_link.h"
#include "server/replica/partitions/image_liveness.h"
#include "server/replica/partitions/partition.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

// Fetches from one leader for the partitions of one or several shards, with one request at a time for all of them.  A
// request costs only the partitions that have moved or are delayed.  Owner: the FollowerFetchers of its shard.
class LeaderFetcher {
 public:
  struct Settings {
    NodeId self;
    std::string listener;                       // inter.broker.listener.name
    std::chrono::milliseconds wait_max{};       // replica.fetch.wait.max.ms
    std::chrono::milliseconds backoff{};        // replica.fetch.backoff.ms
    std::chrono::milliseconds timeout{};        // replica.socket.timeout.ms
    std::chrono::milliseconds setup_timeout{};  // socket.connection.setup.timeout.ms
    std::chrono::milliseconds patience{};       // As in LeaderLink::Settings.
    std::chrono::milliseconds silence_max{};    // See NodeDialer::Settings.
    std::int32_t bytes_min = 1;                 // replica.fetch.min.bytes
    std::int32_t partition_bytes_max = 0;       // replica.fetch.max.bytes
    std::int32_t response_bytes_max = 0;        // replica.fetch.response.max.bytes
    std::int32_t receive_buffer_bytes = -1;     // replica.socket.receive.buffer.bytes, if it is set
    bool is_shared = true;                      // muir.shards.share.threads

    static Settings from(const BrokerConfig& config);
  };

  // Everything passed outlives this object.
  LeaderFetcher(NodeId leader, const ImageLiveness& cluster, NodeDialer& dialer, const Settings& settings);

  // Fetches for these partitions until they leave.  They outlive run().
  void serve(FollowedPartitions& partitions, const FollowedPartitions::Notice& notice);

  // Fetches until close().  One task.
  Task<void> run();
  void close();

 private:
  using Response = wire::FetchResponse;

  using Fetched = FollowedPartitions::Fetched;

  // The partitions of one shard.
  struct Part {
    FollowedPartitions* partitions = nullptr;
    std::uint64_t assignment = 0;
    std::optional<std::uint64_t> ended_assignment;
    std::size_t moved = 0;  // Since the last update.
    FollowedPartitions::Update last;
    std::vector<Fetched> appends, others;
  };

  bool is_worth_a_new_session() const;
  Task<void> update_session();
  Task<void> update_session_for(Part& part);
  Instant end_of_next_delay(Instant now, std::chrono::milliseconds wait_max) const;
  Task<void> wait_until(Instant time);
  Task<NodeResult<Received<Response>>> request(Instant now);
  Task<void> fetch();
  void update_metrics();
  Task<void> take(const Response& response);
  Task<void> pass_on(FollowedPartitions& partitions, std::vector<Fetched>& fetched);
  Task<Result<Offset>> leader_offset(const TopicIdPartition& id, Epoch leader_epoch, std::int64_t which);

  const NodeId leader_;
  const ImageLiveness& cluster_;
  const Settings& settings_;
  LeaderLink link_;
  FollowerSession session_;
  const FollowedPartitions::ListOffset list_offset_;
  std::map<ShardId, Part> parts_;
  std::unordered_map<PartitionKey, Part*> requested_;
  bool has_notice_ = false;         // Since the last update began.
  bool may_interrupt_ = false;      // The request in progress may wait for records at the leader.
  bool has_new_partition_ = false;  // Since the last request began.
  Sleep* sleeping_ = nullptr;
  bool is_closed_ = false;
};

}  // namespace muir::server
