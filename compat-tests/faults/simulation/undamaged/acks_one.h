#pragma once

#include <array>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/cluster/cluster.h"
#include "compat-tests/faults/simulation/workloads/workload.h"

namespace muir::simulation {

// Produces with acks=1.  A record may be lost only if its leader was replaced because it had stopped or paused,
// or was fenced.  check_fencing() judges the last of these.
class AcksOneWorkload final : public Workload {
 public:
  AcksOneWorkload(const Cluster& cluster, const WorkloadContext& context, Random random)
      : cluster_(cluster), context_(context), client_(context.bootstrap, random) {}

  void prepare() override;
  void run() override;
  std::string verify() override;

  // Call it for each image of the cluster.
  void follow_image();

 private:
  static constexpr std::size_t kPartitions = 3;

  struct Leadership {
    NodeId leader;
    Time begin{};
    Time end = kNever;
    bool is_fenced = false;  // At the end.
  };
  struct Acknowledged {
    std::string value;
    std::string host;
    Time time{};
  };

  bool produce();
  bool may_be_lost(std::size_t partition, const Acknowledged& record) const;

  const Cluster& cluster_;
  const WorkloadContext& context_;
  ClusterClient client_;
  std::array<std::vector<Leadership>, kPartitions> leaderships_;
  std::array<std::vector<Acknowledged>, kPartitions> acknowledged_;
  int sent_ = 0;
};

}  // namespace muir::simulation
