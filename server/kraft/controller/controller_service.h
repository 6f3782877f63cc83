#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "server/errors/quorum_errc.h"
#include "server/kraft/controller/controller_apis.h"
#include "server/kraft/controller/partitions/election_log.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/kraft/quorum/snapshot_writer.h"
#include "server/metadata/publishing/metadata_listener.h"
#include "server/runtime/shard.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

// A request to the controller and the place for its response, without their types, as a MessagePair is.
class DecisionToMake {
 public:
  // Both outlive this object.  `request` is one of those in controller_apis.h.
  template <class Request, class Response>
  DecisionToMake(const Request& request, Response& response)
      : decide_(decide_as<Request, Response>), api_key_(Request::kApiKey), request_(&request), response_(&response) {}

  // Calls the Controller's function for the request.  Returns the decision without its response.
  Decision<> make(Controller& controller, const ControllerRequest& surroundings) const {
    return decide_(controller, surroundings, request_, response_);
  }

  // Returns the request if it has this type, otherwise null.
  template <class Request>
  const Request* request_if() const {
    return api_key_ == Request::kApiKey ? static_cast<const Request*>(request_) : nullptr;
  }

 private:
  template <class Request, class Response>
  static Decision<> decide_as(Controller& controller, const ControllerRequest& surroundings, const void* request,
                              void* response) {
    auto decision = (controller.*ControllerApi<Request>::kDecide)(surroundings, *static_cast<const Request*>(request));
    *static_cast<Response*>(response) = std::move(decision.response);
    return {std::move(decision.records), decision.is_atomic,        decision.upgrades_kraft_version, {},
            std::move(decision.texts),   std::move(decision.reason)};
  }

  Decision<> (*const decide_)(Controller&, const ControllerRequest&, const void* request, void* response);
  const wire::ApiKey api_key_;
  const void* const request_;
  void* const response_;
};

// The result of a decision, without its response, after its records are committed.
struct Committed {
  KeptTexts texts;            // The response's strings may be views of them.
  std::optional<Offset> end;  // The end of the metadata records that a broker applies before it responds, if any.
};

// Runs the controller: appends the decisions of the Controller to the log of the MetadataQuorum.
// Steps of a request: decide, append, apply at once, wait until committed, respond.  A heartbeat that changes nothing
// waits for no commit.
// Owner: the controller's shard; submit() may be called from any shard.
class ControllerService final : public MetadataListener {
 public:
  struct Settings {
    std::vector<OwnedBytes> bootstrap;                 // First records of an empty log, from bootstrap.checkpoint.
    std::chrono::milliseconds no_op_interval{500};     // metadata.max.idle.interval.ms; zero: none.
    std::chrono::milliseconds fence_interval{1125};    // An eighth of broker.session.timeout.ms.
    std::chrono::milliseconds balance_interval{};      // leader.imbalance.check.interval.seconds; zero: never.
    std::chrono::milliseconds unclean_interval{};      // unclean.leader.election.interval.ms; zero: never.
    std::chrono::milliseconds token_sweep_interval{};  // delegation.token.expiry.check.interval.ms; zero: never.

    static Settings from(const BrokerConfig& config);
  };

  // The three references outlive this object.
  ControllerService(Shard& shard, MetadataQuorum& quorum, Controller& controller, Settings settings);

  // Makes a decision, and returns when everything that it depends on is committed.  Fails with QuorumErrc::not_leader
  // if this node is not the active controller, or loses that role before the commit.
  Task<Result<Committed>> submit(DecisionToMake decision, ControllerRequest surroundings);

  // Returns the state of the quorum, for DescribeQuorum.
  Task<QuorumDescription> describe_quorum();

  // Does what an active controller has to do regularly, until stop().  One task on the controller's shard.
  Task<void> run_housekeeping();

  // Fences a broker whose process is known to have ended.  On the controller's shard.
  void broker_lost(NodeId broker, std::int64_t epoch);

  // Ends run_housekeeping().
  void stop();

  bool is_active() const { return epoch_.has_value(); }
  Offset applied_end() const { return applied_end_; }

  // Returns when this node has become the active controller, or when stop() is called.
  Task<void> until_active();

  // Called each time this node becomes the active controller.  May be empty.
  std::function<void()> on_active;

  // Returns `wanted` with the log ends that the brokers tell within a limited time.  It copies what it needs of the
  // image. May be empty: unclean elections then know no log end.
  std::function<Task<LogEnds>(const MetadataImage& image, LogEnds wanted)> read_log_ends;

  void on_load_snapshot(const LoadedSnapshot& snapshot) override;
  void on_committed(const CommittedBatch& batch) override;
  void on_leader(Epoch epoch) override;
  void on_resigned(Epoch epoch) override;
  void on_withdrawn() override;

 private:
  struct Due {
    std::chrono::milliseconds interval;
    Housekeeping (*chore)(ControllerService&, const ControllerRequest&);
    Instant at;
  };

  Task<Result<Committed>> decide_at_home(DecisionToMake to_make, ControllerRequest surroundings);
  ControllerRequest surroundings() const;
  Task<LogEnds> log_ends_for(const wire::ElectLeadersRequest* request);
  void take_log_reports(const wire::AlterPartitionRequest& request);
  Task<void> elect_unclean_leaders();
  Task<Result<void>> commit_for(const wire::BrokerHeartbeatRequest& heartbeat, bool has_records);
  Result<void> append(std::vector<OwnedBytes> records, bool is_atomic, std::string_view reason);
  bool append(Housekeeping work);
  Task<Result<void>> commit_up_to(Offset end) { return quorum_.leader().committed(end); }
  Task<QuorumDescription> describe_at_home();
  void apply(std::span<const ByteView> frames, Offset base_offset);
  void do_due_chores(Instant now);

  Shard& shard_;
  MetadataQuorum& quorum_;
  Controller& controller_;
  Settings settings_;
  std::optional<Epoch> epoch_;  // The epoch in which this node leads.
  Offset applied_end_{0};       // All records below it have been applied.
  storage::OffsetAndEpoch committed_end_;
  std::int64_t committed_timestamp_ms_ = 0;
  std::vector<Due> chores_;
  SnapshotWriter snapshots_{quorum_, shard_.clock()};
  ElectionLog election_log_;
  ReportedLogs reported_logs_;
  std::multiset<std::pair<NodeId, std::int64_t>> waiting_heartbeats_;  // By broker and epoch; they wait for a commit.
  bool is_unclean_election_due_ = false;
  bool is_electing_ = false;  // elect_unclean_leaders() runs.
  Sleep* sleeping_ = nullptr;
  bool is_stopping_ = false;
  std::vector<Completion<bool>*> waiting_until_active_;
};

}  // namespace muir::server
