#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "compat-tests/faults/simulation/broker.h"
#include "compat-tests/faults/simulation/cluster.h"
#include "server/kraft/controller/controller_apis.h"
#include "server/kraft/controller/controller_service.h"
#include "server/kraft/controller/controller_testing.h"
#include "server/kraft/quorum/quorum_driver.h"
#include "server/kraft/quorum/quorum_network.h"
#include "storage/disk/faulty_disk_testing.h"

namespace muir::simulation {

// One process of a node: controller and broker on one shard, made of the same classes as the program.  Only what
// reaches other machines is replaced, by the Cluster.
// Owner: the Cluster.
class Process final : private server::MetadataListener, private server::QuorumNetwork, private server::Message {
 public:
  // `disk` has been formatted.  Both outlive this object.
  Process(Cluster& cluster, Sender self, storage::FaultyDisk& disk);

  Sender self() const { return self_; }
  NodeId id() const { return node_of(self_.machine); }
  Cluster& cluster() { return cluster_; }
  server::Shard& shard() { return shard_; }
  Broker& broker() { return *broker_; }
  const server::MetadataImage& image() const { return controller_.committed_image(); }
  server::MetadataQuorum& quorum() { return *quorum_; }

  // Does everything that can be done now.
  void turn();
  // Does `work` in the next turn.
  void run(std::function<void()> work);
  // Does `work` on this process after some time, if it still runs.
  void later(milliseconds time, std::function<void()> work);

  // Sends a request to the active controller.  `take` gets its response, or null if none came.
  template <class Request, class Take>
  void ask_controller(const Request& request, const Take& take) {
    using Response = server::ControllerResponse<Request>;
    const auto leader = quorum_->leader_id();
    if (!leader) return take(static_cast<const Response*>(nullptr));
    cluster_.ask<Response>(
        self_, machine_of(*leader), [request](Process& controller) { return controller.decide(request); },
        [take](const std::optional<Response>& response) { take(response ? &*response : nullptr); });
  }

  // Another process has ended, and its connections with it.
  void peer_ended(NodeId peer, std::int64_t broker_epoch) { service_->broker_lost(peer, broker_epoch); }

  // Closes the logs, as a clean stop does.  end() comes next.
  void close_cleanly();
  // Ends all tasks.  Called once, before the process is destroyed.
  void end();
  bool is_ending() const { return is_ending_; }

 private:
  struct QuorumAnswer {
    storage::QuorumResponse response;
    OwnedBytes records;
  };

  void run() override;  // Does what run(work) has collected.
  void settle();        // Works until nothing is left to do now.
  static Task<void> run_quorum(Process& process);

  // The strings of the response do not outlive the call.
  template <class Request>
  Task<std::optional<server::ControllerResponse<Request>>> decide(Request request) {
    server::ControllerRequest surroundings;
    surroundings.api_version = Request::kVersions.max;
    server::ControllerResponse<Request> response;
    const auto committed = co_await service_->submit({request, response}, surroundings);
    if (!committed) co_return std::nullopt;
    co_return response;
  }
  Task<std::optional<QuorumAnswer>> answer(storage::QuorumRequest request, Offset known_high_watermark);
  Task<std::optional<OwnedBytes>> read_snapshot(storage::OffsetAndEpoch id);

  void send(storage::SendRequest request, std::vector<storage::Endpoint> endpoints) override;
  void fetch_snapshot(storage::FetchSnapshot request, std::vector<storage::Endpoint> endpoints, Epoch epoch) override;

  void on_load_snapshot(const server::LoadedSnapshot&) override { has_news_ = true; }
  void on_committed(const server::CommittedBatch&) override { has_news_ = true; }
  void on_leader(Epoch epoch) override;
  void on_resigned(Epoch) override {}
  void on_withdrawn() override {}

  Cluster& cluster_;
  const Sender self_;
  storage::FaultyDisk& disk_;
  server::Shard shard_;
  server::FewConfigs configs_;
  server::Controller controller_;
  std::unique_ptr<server::MetadataQuorum> quorum_;
  std::unique_ptr<server::QuorumDriver> driver_;
  std::unique_ptr<server::ControllerService> service_;
  std::unique_ptr<Broker> broker_;
  std::vector<std::function<void()>> waiting_;
  std::vector<std::function<void()>> running_;
  bool is_sent_ = false;
  bool has_news_ = true;  // The broker has not seen the newest metadata.
  bool is_quorum_closed_ = false;
  bool is_ending_ = false;
};

}  // namespace muir::simulation
