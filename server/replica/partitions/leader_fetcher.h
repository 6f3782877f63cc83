#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>

#include "server/config/broker_config.h"
#include "server/replica/partitions/follower_session.h"
#include "server/replica/partitions/image_liveness.h"
#include "server/replica/partitions/leader_link.h"
#include "server/replica/partitions/partition.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

// Copies the partitions of one shard that follow the same leader, with one request at a time for all of them.  A
// request costs only the partitions that have moved or are delayed. Owner: the FollowerFetchers of the shard.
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

    static Settings from(const BrokerConfig& config);
  };

  // Everything passed outlives this object.
  LeaderFetcher(NodeId leader, const ImageLiveness& cluster, NodeDialer& dialer, const Settings& settings);

  // Copies the partition until it follows another leader, or none.
  void add(std::shared_ptr<Partition> partition);

  // Fetches until close().  One task.
  Task<void> run();
  void close();

 private:
  using Response = wire::FetchResponse;

  // A partition that is not fetched for a while, after an error or because of a throttle.
  struct Delay {
    Instant until{};
    std::chrono::milliseconds length{0};
  };

  // A partition that this fetcher copies.  It adds itself to `moved` when its position may have changed.
  struct Followed final : PartitionWatch {
    void partition_moved() override { moved->insert(partition->id().key); }

    std::shared_ptr<Partition> partition;
    std::set<PartitionKey>* moved = nullptr;
  };

  // The part of a response for one partition.
  struct Fetched {
    std::shared_ptr<Partition> partition;
    const Response::PartitionData* data = nullptr;
    Epoch leader_epoch;  // In which it was requested.
  };

  bool is_worth_a_new_session() const;
  Task<void> update_session(Instant now);
  void update_session_for(const PartitionKey& key, Instant now);
  Instant end_of_next_delay(Instant now, std::chrono::milliseconds wait_max) const;
  Task<void> wait_until(Instant time);
  Task<NodeResult<Received<Response>>> request(Instant now);
  Task<void> discard_damaged_records();
  Task<void> fetch();
  void update_metrics(bool has_fetched);
  Task<void> take(const Response& response);
  Task<void> take_each(std::span<const Fetched>& left);
  Task<void> take(const Fetched& fetched);
  Task<Result<void>> find_range(Partition& partition, Epoch leader_epoch);
  Task<Result<Offset>> leader_offset(const Partition& partition, Epoch leader_epoch, std::int64_t which);
  void delay(const PartitionKey& key, std::chrono::milliseconds length_min);

  const NodeId leader_;
  const ImageLiveness& cluster_;
  const Settings& settings_;
  LeaderLink link_;
  FollowerSession session_;
  std::set<PartitionKey> moved_;  // The session may not have their present position.
  std::map<PartitionKey, Followed> partitions_;
  std::map<PartitionKey, Delay> delayed_;
  std::map<PartitionKey, std::int64_t> lags_;  // In records, of the partitions that are behind.
  std::set<PartitionKey> failed_;              // Their last records could not be appended.
  std::set<PartitionKey> damaged_;             // They have left the ISR to copy records again.
  bool may_interrupt_ = false;                 // The request in progress may wait for records at the leader.
  bool has_new_partition_ = false;             // Since the last request began.
  Sleep* sleeping_ = nullptr;
  bool is_closed_ = false;
};

}  // namespace muir::server
