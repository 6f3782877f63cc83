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
#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/replica/directories/periodic.h"
#include "server/replica/directories/topic_id_partition.h"
#include "wire/base/uuid.h"

namespace muir::server {

// Registers this broker with the controller, sends its heartbeats, and requests its controlled shutdown (KIP-631).
// A process has one registration.  If the cluster no longer has it, the process stops: its id may belong to another
// one. Owner: the first shard.
class BrokerLifecycle final : public MetadataSubscriber {
 public:
  BrokerLifecycle(const BrokerConfig& config, std::string cluster_id, ControllerChannel& controller,
                  MetadataPublisher& metadata);

  SupportedFeatures marks;  // Further features of the registration.

  // Registers this process with the endpoints that clients must use.  On failure returns an error message for the
  // operator.
  Task<ConfigResult<>> register_broker(std::vector<Endpoint> advertised, std::vector<Uuid> log_dirs,
                                       std::optional<std::int64_t> epoch_of_clean_stop);

  // Returns whether the registration of this broker in `image` is that of this process.
  bool is_registered_in(const MetadataImage& image) const;

  // Sends heartbeats until end_loading() or stop(), so that no other process can take the id of a broker that is
  // loading its logs.  They do not unfence it, because no metadata is published yet.  One task.
  Task<void> keep_session();
  void end_loading() { loading_pauses_->stop(); }

  // Stops the publisher if `image` lacks the registration of this process.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // Called once, with a message for the operator, when this process was replaced or unregistered.
  std::function<void(const std::string&)> on_replaced;

  // Sends heartbeats until the controller unfences this broker.  On failure returns an error message for the operator.
  Task<ConfigResult<>> unfence();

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
  bool is_replaced() const { return is_replaced_; }

 private:
  struct Beat {
    wire::ErrorCode error = wire::ErrorCode::NONE;  // REQUEST_TIMED_OUT: there was no response.
    bool is_fenced = true;
    bool should_shut_down = false;
  };
  struct Assignment {
    Uuid directory;
    Completion<bool>* waiting = nullptr;
  };
  using Assignments = std::map<PartitionKey, Assignment>;

  Task<wire::BrokerRegistrationResponse> send_registration(std::int64_t previous_epoch);
  Task<void> explain_refusal(wire::ErrorCode code);
  Task<void> report_directories();
  void replaced();
  bool lacks_directories() const;
  void assign(const PartitionKey& key, Assignment assignment);
  Task<void> tell_assignments();
  void beat_soon();
  Task<Beat> beat(bool want_fence, bool want_shutdown);

  const BrokerConfig& config_;
  const std::string cluster_id_;
  ControllerChannel& controller_;
  MetadataPublisher& metadata_;
  const Uuid incarnation_ = Uuid::random();
  std::vector<Endpoint> advertised_;  // As registered.
  std::vector<Uuid> log_dirs_;
  bool is_replaced_ = false;  // The cluster does not have this registration any more.
  bool is_reporting_directories_ = false;
  std::optional<Periodic> loading_pauses_;  // Set by the registration.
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
