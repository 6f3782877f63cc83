#pragma once

#include <memory>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/cluster_client.h"
#include "compat-tests/faults/simulation/cluster/format_choices.h"

namespace muir::simulation {

class Cluster;

inline constexpr const char* kMovedTopic = "moved";

// Describes the cluster to a workload.  It outlives the workload.
struct WorkloadContext {
  struct Link {
    std::vector<server::NodeAddress> destination;
    bool is_failover = false;
    std::function<bool()> is_committed;
    std::function<bool()> is_promoted;
    std::map<std::int32_t, std::int64_t> reported_ends;  // For each partition of kMovedTopic.  Set before verify().
  };

  std::vector<server::NodeAddress> bootstrap;       // Without authentication: the brokers, or a proxy.
  std::vector<server::NodeAddress> sasl_bootstrap;  // The listener SASL of the brokers, which has no TLS.
  std::vector<server::NodeAddress> brokers;         // Without authentication, and never a proxy.
  bool is_stopping = false;                         // The faults have ended, and run() has to return.
  Settings tiered_topic;                            // Empty without tiered storage.
  std::optional<Link> link;                         // `bootstrap` then has its proxies, and `brokers` its source.

  std::vector<server::NodeAddress> racks;  // The broker of "rack-1" and so on.  Empty without racks.
  Cluster* cluster = nullptr;              // For checks that compare responses with the state of the nodes.

  // Returns the settings of a topic that is tiered if the cluster is.
  Settings with_tiering(Settings own) const {
    own.insert(tiered_topic.begin(), tiered_topic.end());
    return own;
  }
};

// An application that uses the cluster, and checks the promises that it relies on.  It reports by violation().
// Its threads take turns only where they block, so they need no locks.
class Workload {
 public:
  virtual ~Workload() = default;

  // Adds the settings that this workload needs on every node.  Called before the nodes start.
  virtual void configure(Settings& /*nodes*/) {}
  virtual void configure_format(FormatChoices& /*choices*/) {}
  // Creates its topics, in a healthy cluster.
  virtual void prepare() = 0;
  // Works during the faults, until the context is stopping.
  virtual void run() = 0;
  // Checks the healed cluster: it makes progress, and its state agrees with all responses.  Returns a short summary,
  // such as "records=120".
  virtual std::string verify() = 0;
};

using WorkloadPtr = std::unique_ptr<Workload>;

WorkloadPtr idempotent_producers(const WorkloadContext& context, Random random);
WorkloadPtr single_replicas(const WorkloadContext& context, Random random);
WorkloadPtr keyed_transactions(const WorkloadContext& context, Random random);
WorkloadPtr transactions(const WorkloadContext& context, Random random);
WorkloadPtr log_cleanup(const WorkloadContext& context, Random random);
WorkloadPtr tiered_topics(const WorkloadContext& context, Random random);
WorkloadPtr link_clients(const WorkloadContext& context, Random random);
WorkloadPtr tenants(const WorkloadContext& context, Random random);
WorkloadPtr consumer_groups(const WorkloadContext& context, Random random);  // Classic, KIP-848, or both in one group.
WorkloadPtr share_groups(const WorkloadContext& context, Random random);
WorkloadPtr streams_groups(const WorkloadContext& context, Random random);
WorkloadPtr administration(const WorkloadContext& context, Random random);
WorkloadPtr rejected_requests(const WorkloadContext& context, Random random);
WorkloadPtr access_control(const WorkloadContext& context, Random random);
WorkloadPtr fetch_sessions(const WorkloadContext& context, Random random);
WorkloadPtr feature_upgrade(const WorkloadContext& context, Random random);

}  // namespace muir::simulation
