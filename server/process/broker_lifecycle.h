#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "server/metadata/metadata_publisher.h"
#include "server/replica/topic_id_partition.h"
#include "server/request/controller_channel.h"
#include "wire/base/uuid.h"

namespace muir::server {

// Registers this broker with the controller, sends its heartbeats, and requests its controlled shutdown (KIP-631).
// Owner: the first shard.
class BrokerLifecycle {
 public:
  BrokerLifecycle(const BrokerConfig& config, std::string cluster_id, ControllerChannel& controller,
                  MetadataPublisher& metadata);

  // Registers this process with the endpoints that clients must use.  Fails if the controller rejects it; the error has
  // been logged.
  Task<Result<void>> register_broker(std::vector<Endpoint> advertised, std::vector<Uuid> log_dirs,
                                     std::optional<std::int64_t> epoch_of_clean_stop);

  // Sends heartbeats until the controller unfences this broker.
  Task<Result<void>> unfence();

  // Sends a heartbeat every broker.heartbeat.interval.ms, until stop().  One task.
  Task<void> keep_alive();

  // Requests a controlled shutdown and waits until the controller has moved all leaders away.  Ends keep_alive().
  Task<void> controlled_shutdown();
  void stop();

  // Reports that a replica is, or will be, in another directory than the metadata says (KIP-858).  Its newest report
  // counts.  The task ends with the controller's response; false: rejected, or replaced by a newer report.
  void assigned_to_dir(const PartitionKey& key, const Uuid& directory);
  Task<bool> assign_to_dir(PartitionKey key, Uuid directory);

  // Reports a failed directory in a heartbeat that is sent at once.  Calls `on_untold` if no heartbeat succeeds within
  // log.dir.failure.timeout.ms, because other nodes may still rely on the replicas in that directory.
  void dir_failed(const Uuid& directory);
  void set_cordoned_dirs(std::vector<Uuid> directories);  // Reported at once too (KIP-1066).
  std::function<void()> on_untold;

  // While it is set, heartbeats ask the controller to fence this broker.  Set on any thread.
  std::atomic<bool> stays_fenced{false};

  std::int64_t epoch() const { return epoch_; }  // On any thread.

 private:
  struct Beat {
    bool is_fenced = true;
    bool should_shut_down = false;
  };
  struct Assignment {
    Uuid directory;
    Completion<bool>* waiting = nullptr;
  };
  using Assignments = std::map<PartitionKey, Assignment>;

  Task<Result<void>> send_registration(std::int64_t previous_epoch);
  Task<void> explain_refusal(wire::ErrorCode code);
  Task<void> register_again();
  bool lacks_directories() const;
  void assign(const PartitionKey& key, Assignment assignment);
  Task<void> tell_assignments();
  void beat_soon();
  Task<Result<Beat>> beat(bool want_fence, bool want_shutdown);

  const BrokerConfig& config_;
  const std::string cluster_id_;
  ControllerChannel& controller_;
  MetadataPublisher& metadata_;
  const Uuid incarnation_ = Uuid::random();
  std::vector<Endpoint> advertised_;  // As registered.
  std::vector<Uuid> log_dirs_;
  bool is_unknown_ = false;  // The controller does not know this registration any more.
  std::atomic<std::int64_t> epoch_{-1};
  Assignments assignments_;  // Not reported yet.
  bool is_telling_assignments_ = false;
  std::set<Uuid> offline_dirs_;
  std::vector<Uuid> cordoned_dirs_;
  std::optional<Instant> untold_since_;  // When an unreported directory failed.
  Sleep* sleeping_ = nullptr;
  bool heartbeat_now_ = false;  // The next heartbeat must be sent at once.
  bool is_stopping_ = false;
};

}  // namespace muir::server
