#pragma once

#include <string>

#include "compat-tests/faults/simulation/undamaged/table_history.h"
#include "compat-tests/faults/simulation/workloads/workload.h"

namespace muir::simulation {

// One topic with its producer, and an operator who changes its settings, deletes it or its records, and undoes that.
// In the end each replica must have the records that no setting has removed, and the undeletes all others that were
// kept.
class TableWorkload final : public Workload {
 public:
  TableWorkload(Cluster& cluster, const WorkloadContext& context, const std::string& topic, Random random);

  void prepare() override;
  void run() override;
  std::string verify() override;

  const std::string topic;
  CleanupHistory cleanup;
  TableHistory history;

 private:
  const server::TopicImage* find_topic() const;
  bool operate();
  bool change_setting();
  bool delete_records();
  bool delete_topic();
  bool undelete_records();
  // Undoes each deletion of the kind "topic" or "records".  Returns whether none is left.
  bool undelete(std::string_view kind);
  std::optional<std::string> find_fault();

  Cluster& cluster_;
  const WorkloadContext& context_;
  Random random_;
  ClusterClient producer_;
  ClusterClient operator_;
  const bool is_protected_;
  const bool is_deleted_at_times_;
  std::string refusal_;  // The last undelete has failed with this message.
  int returns_ = 0;
};

}  // namespace muir::simulation
