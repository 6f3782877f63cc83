#pragma once

#include <string>

#include "compat-tests/faults/simulation/faults/schedule.h"
#include "compat-tests/faults/simulation/runner/checked_cluster.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "server/metadata/calls/link_call.h"
#include "server/metadata/links/link_record.h"

namespace muir::simulation {

// The destination of a seed with a link, and the operator who moves the applications there during the faults.
class LinkOperator {
 public:
  // Describes the link in `context`, and points its applications to the proxies.  Both outlive this object.
  LinkOperator(Cluster& source, WorkloadContext& context, Random random);

  // Starts the destination and the proxies.
  void start();
  // Creates the link.  Then the destination's faults and the switch or failover run in the background.
  void begin(const Schedule& faults);
  // Waits for the end of these faults and for the promotion, and adds its report to the context.
  void await_promotion();
  // May delete the link.  Stops and checks the destination.
  void finish();

  CheckedCluster destination;

 private:
  server::LinkRecord record() const;
  server::LinkReply call(const std::string& verb, const boost::json::value& body = {});
  void create();
  void switch_over();
  void fail_over();

  Random random_;
  WorkloadContext::Link& link_;
  bool have_faults_ended_ = false;
};

// Sends a call once.
server::LinkReply call_link(const server::NodeAddress& address, const server::LinkCall& call);

}  // namespace muir::simulation
