#include "server/kraft/controller/partitions/unclean_election.h"

#include <algorithm>
#include <utility>

namespace muir::server {

Replicas UncleanElection::candidates(const Replicas& running) const {
  const Replicas emptied = replaced();
  const bool has_no_original = contains_all(emptied, topic_->partition(index_)->replicas);
  return cause_ == Cause::request || has_no_original ? running : without(running, emptied);
}

bool UncleanElection::was_asked(NodeId replica) const {
  if (context_->report_of(replica, {topic_->id, index_}) != nullptr) return true;
  const LogEnds* const ends = context_->request.log_ends;
  return ends != nullptr && ends->contains({replica, topic_->id, index_});
}

// Only a report has epochs.
LogReport UncleanElection::log_of(NodeId replica) const {
  if (const auto* const report = context_->report_of(replica, {topic_->id, index_})) return report->log;
  return {.end_offset = was_asked(replica) ? context_->request.log_ends->at({replica, topic_->id, index_}) : kNoOffset};
}

NodeId UncleanElection::operator()(const Replicas& running) const {
  const Replicas choice = candidates(running);
  if (choice.size() <= 1) return choice.empty() ? kNoNode : choice.front();
  if (cause_ == Cause::setting && !std::ranges::all_of(choice, [this](NodeId id) { return was_asked(id); }))
    return kNoNode;
  const Replicas emptied = replaced();
  const auto is_worse = [&](NodeId one, NodeId other) {
    if (is_later(log_of(one), log_of(other))) return false;
    return is_later(log_of(other), log_of(one)) || (contains(emptied, one) && !contains(emptied, other));
  };
  const NodeId longest = *std::ranges::max_element(choice, is_worse);
  if (log_end_of(longest) > Offset{0} && !contains(emptied, longest)) return longest;
  // An original replica that has not responded probably has more than an empty or a replaced one.
  const auto is_silent_original = [&](NodeId id) { return log_end_of(id) == kNoOffset && !contains(emptied, id); };
  const auto silent = std::ranges::find_if(choice, is_silent_original);
  return silent == choice.end() ? longest : *silent;
}

void UncleanElection::add_wanted(LogEnds& wanted) const {
  const PartitionRegistration* const partition = topic_->partition(index_);
  if (partition == nullptr || partition->has_leader()) return;
  const auto cluster = context_->cluster_for(*topic_, *partition);
  Replicas running = partition->replicas;
  std::erase_if(running, [&](NodeId id) { return !cluster.may_lead(id); });
  const Replicas choice = candidates(running);
  if (choice.size() <= 1) return;
  for (const NodeId replica : choice)
    if (!was_asked(replica)) wanted[{replica, topic_->id, index_}] = kNoOffset;
}

void allow_unclean_by_setting(const DecideContext& context, const TopicImage& topic, PartitionId index,
                              PartitionChange& change) {
  if (context.is_unclean_election_enabled(topic.name))
    change.unclean_election(UncleanElection(context, topic, index, UncleanElection::Cause::setting));
}

}  // namespace muir::server
