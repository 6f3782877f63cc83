#pragma once

#include "server/kraft/controller/state/decide_context.h"
#include "server/kraft/controller/state/log_ends.h"
#include "server/kraft/controller/state/partition_change.h"

namespace muir::server {

// The choice of a leader for one partition when no replica is known to have all committed records.  It prefers the
// latest log, by the reports of brokers and by ControllerRequest::log_ends.  Pure; lives no longer than its context.
class UncleanElection {
 public:
  enum class Cause {
    setting,  // unclean.leader.election.enable: elects a replaced replica only if all are, and waits for log ends.
    request,  // ElectLeaders: elects any replica that runs.
  };

  UncleanElection(const DecideContext& context, const TopicImage& topic, PartitionId index, Cause cause)
      : context_(&context), topic_(&topic), index_(index), cause_(cause) {}

  // Returns the leader among the `running` replicas, or kNoNode.
  NodeId operator()(const Replicas& running) const;

  // Adds the replicas whose log ends the choice needs now.
  void add_wanted(LogEnds& wanted) const;

 private:
  Replicas replaced() const { return context_->state.replaced_replicas.of(topic_->id, index_); }
  Replicas candidates(const Replicas& running) const;
  bool was_asked(NodeId replica) const;
  LogReport log_of(NodeId replica) const;
  Offset log_end_of(NodeId replica) const { return log_of(replica).end_offset; }

  const DecideContext* context_;
  const TopicImage* topic_;
  PartitionId index_;
  Cause cause_;
};

// Lets `change` elect an unclean leader if the topic has unclean.leader.election.enable.
void allow_unclean_by_setting(const DecideContext& context, const TopicImage& topic, PartitionId index,
                              PartitionChange& change);

}  // namespace muir::server
