#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "compat-tests/faults/simulation/cluster.h"
#include "server/replica/partitions/image_liveness.h"
#include "server/replica/partitions/partition.h"
#include "storage/disk/disk.h"

namespace muir::simulation {

inline constexpr std::int32_t kMinInSync = 2;

// The response of a leader to the fetch of a follower.
struct Fetched {
  bool is_out_of_range = false;
  std::optional<storage::EpochEnd> diverging;
  OwnedBytes records;
  Offset high_watermark;
  Offset log_start;
  Offset log_end;
};

// The broker of a node: registers, follows the metadata, and copies partitions from their leaders.
// Owner: the Process; used on its shard.
class Broker {
 public:
  // Everything passed outlives this object.
  Broker(Process& process, storage::Disk& disk);

  void set_image(server::MetadataImagePtr image);
  // Does what is due.
  void work();

  Task<std::optional<Offset>> produce(server::PartitionKey key, OwnedBytes batch);
  Task<std::optional<Fetched>> serve_fetch(server::PartitionKey key, server::PartitionFetch fetch,
                                           server::FetchReader reader);

  struct Hosted {
    std::shared_ptr<server::Partition> partition;
    std::int32_t partition_epoch = -1;
    bool is_fetching = false;
    Instant next_fetch{};
  };
  const std::map<server::PartitionKey, Hosted>& partitions() const { return partitions_; }
  std::int64_t epoch() const { return epoch_; }

  // Asks the controller to move leadership away.  The broker may end once it is released.
  void begin_shutdown() { is_shutting_down_ = true; }
  bool is_shutting_down() const { return is_shutting_down_; }
  bool is_released() const { return is_released_; }
  // A delayed registration of a former process has replaced that of this one, which has to end.
  bool is_replaced() const { return is_replaced_; }
  Task<void> close();
  // Called after close(), once the metadata log is closed too.
  Task<void> mark_clean();
  // Ends all requests that wait.
  void stop();

 private:
  bool knows_registration() const;
  void beat();
  void register_with_controller();
  void check_replicas();
  Task<void> follow_metadata();
  Task<void> host(server::PartitionKey key, const server::TopicImage& topic,
                  const server::PartitionRegistration& registration);
  std::shared_ptr<server::Partition> open(server::PartitionKey key, const server::TopicImage& topic);
  void propose(const std::shared_ptr<server::Partition>& partition, const storage::IsrProposal& proposal);
  void fetch(server::PartitionKey key, Hosted& hosted);
  Task<void> take(server::PartitionKey key, Epoch leader_epoch, std::optional<Fetched> fetched);

  Process& process_;
  storage::Disk& disk_;
  server::ImageLiveness liveness_;
  server::MetadataImagePtr image_;
  server::MetadataImagePtr followed_;  // The metadata that the partitions have been told.
  std::map<server::PartitionKey, Hosted> partitions_;
  std::int64_t epoch_ = -1;           // -1: not registered.
  std::int64_t previous_epoch_ = -1;  // The former process had it, and stopped cleanly.
  Instant next_beat_{};
  Instant next_check_{};
  bool is_beating_ = false;
  bool is_following_ = false;
  bool is_shutting_down_ = false;
  bool is_released_ = false;
  bool is_replaced_ = false;
};

}  // namespace muir::simulation
