#pragma once

#include <vector>

#include "server/client/admin/group_state.h"
#include "server/client/status/judgement.h"
#include "server/client/status/lag_ages.h"

namespace muir::server::operations {

// Compares the positions of groups with the logs of their topics.
class GroupProgress {
 public:
  // Asks the leaders, once for all `groups`.  Each of these gets a position for every partition of its topics.
  static OperationResult<GroupProgress> read(ClusterConnection& cluster, const std::vector<GroupState*>& groups,
                                             std::int64_t lag_seconds_max);

  // Adds "lag", "lag_seconds" and "status".  The second also adds "is_partial".
  void add_partition_figures(const GroupState& group, const PartitionKey& key, boost::json::object& row) const;
  void add_figures(const GroupState& group, boost::json::object& row) const;

  std::int64_t end_of(const PartitionKey& key) const { return ends_.of(key); }
  const std::vector<OperationError>& errors() const { return errors_; }

 private:
  struct Progress {
    Figure lag, seconds;
    Judgement status{"up to date"};

    void add_to(boost::json::object& row) const;
  };

  explicit GroupProgress(std::int64_t lag_seconds_max) : ages_(lag_seconds_max) {}

  void read_ages(ClusterConnection& cluster, const ClusterLayout& layout, const std::vector<GroupState*>& groups);
  Progress progress_of(const GroupState& group, const PartitionKey& key) const;

  PartitionOffsets starts_, ends_;
  LagAges ages_;
  std::set<std::string> hidden_topics_;
  bool may_lack_topics_ = false;
  std::vector<OperationError> errors_;
};

}  // namespace muir::server::operations
