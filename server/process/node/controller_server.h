#pragma once

#include <vector>

#include "server/config/keys/endpoint.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/kraft/controller/configs/broker_config_schema.h"
#include "server/kraft/controller/controller.h"
#include "server/kraft/controller/controller_service.h"
#include "server/process/node/id_holder.h"
#include "server/process/start/shared_server.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

// The controller of a node: its vote in the quorum, and the state machine that decides about the cluster's metadata.
// Owner: the Node.
class ControllerServer {
 public:
  // `shared` has opened its metadata log, and outlives this.
  explicit ControllerServer(SharedServer& shared);

  ControllerService& service() { return service_; }
  const Controller& controller() const { return controller_; }  // On the controller's shard.

  // Begins to follow the metadata log, and to do what an active controller has to do regularly.  On the controller's
  // shard, before the quorum runs.
  void start();

  // Returns when this node is the active controller; false if the metadata log has failed.  On the controller's shard.
  Task<bool> until_active();

  // Registers this controller with the active one, with the endpoints that other nodes must use.  Fails with the
  // controller's error, which has been logged.  On the first shard.
  Task<Result<void>> register_with_cluster(ControllerChannel& channel, std::vector<Endpoint> advertised);

  // Registers if metadata.version did not allow it before, or another process has overwritten the registration.  Stops
  // the node and returns false if it was unregistered, or the id belongs to the other process.  On the first shard,
  // after register_with_cluster().
  Task<bool> keep_registration();

  // Returns false while another process may still claim the id.  This one must not take its place among the voters.
  bool is_undisputed() const { return disputed_checks_ == 0; }

  // On the controller's shard.
  void stop() { service_.stop(); }

 private:
  Task<Result<wire::ErrorCode>> send_registration();
  Task<void> wait_for_registration();
  bool must_yield_to(const IdHolder::State& holder);
  Task<void> explain_missing_leader();
  Task<bool> has_twin_been_elected();
  void count_passed_check();

  SharedServer& shared_;
  const BrokerConfigSchema schema_;
  Controller controller_;
  ControllerService service_;
  const Uuid incarnation_ = Uuid::random();
  IdHolder holder_;
  ControllerChannel* channel_ = nullptr;  // Null before register_with_cluster().
  std::vector<Endpoint> advertised_;
  bool is_registered_ = false;  // The active controller has accepted the last registration.
  int lost_registrations_ = 0;
  std::optional<int> attempts_left_;  // In the present dispute, if the other process has the better claim.
  // The checks that the registration must still pass under one leader.  Time would also pass while no node can act.
  int disputed_checks_ = 0;
  Epoch checked_in_{0};
  Epoch started_in_{0};  // The epoch of the first registration.
};

}  // namespace muir::server
