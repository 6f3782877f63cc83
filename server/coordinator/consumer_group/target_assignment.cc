#include "server/coordinator/consumer_group/target_assignment.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace muir::server::consumer {
namespace {

using MemberList = std::vector<AssignorInput::MemberIndex>;

struct BySubscription {
  bool operator()(const MemberMetadata* a, const MemberMetadata* b) const {
    return std::tie(a->regex, a->topics) < std::tie(b->regex, b->topics);
  }
};

// The members of each distinct subscription.  Most groups have only one, whose topics are then looked up once.
using Subscriptions = std::map<const MemberMetadata*, MemberList, BySubscription>;

struct SubscribedTopic {
  std::size_t partitions = 0;
  std::vector<const MemberList*> subscriptions;
};

std::map<Uuid, SubscribedTopic> topics_of(const Subscriptions& subscriptions, const ConsumerGroup& group,
                                          const MetadataImage& image) {
  std::map<Uuid, SubscribedTopic> topics;
  const auto add = [&](const TopicNames& names, const MemberList* members) {
    for (const std::string& name : names) {
      const TopicImage* found = image.topics.find(StoredTopicView(name));
      if (found == nullptr) continue;
      SubscribedTopic& topic = topics[found->id];
      topic.partitions = found->partitions.size();
      // A name and the regular expression can select the same topic.
      if (topic.subscriptions.empty() || topic.subscriptions.back() != members) topic.subscriptions.push_back(members);
    }
  };
  for (const auto& [metadata, members] : subscriptions) {
    add(metadata->topics, &members);
    if (const ResolvedRegex* resolved = group.find_resolved(metadata->regex)) add(resolved->topics, &members);
  }
  return topics;
}

MemberList merge(const std::vector<const MemberList*>& lists) {
  MemberList merged;
  for (const MemberList* list : lists) merged.insert(merged.end(), list->begin(), list->end());
  if (lists.size() > 1) std::ranges::sort(merged);
  return merged;
}

void move_static_members_first(std::vector<MemberView>& members) {
  const auto is_static = [](const MemberView& member) { return member.metadata->instance_id.has_value(); };
  const auto end = std::stable_partition(members.begin(), members.end(), is_static);
  std::sort(members.begin(), end,
            [](const MemberView& a, const MemberView& b) { return a.metadata->instance_id < b.metadata->instance_id; });
}

}  // namespace

std::vector<MemberView> members_with(const ConsumerGroup& group, const ConsumerGroup::Entry* replaced,
                                     const MemberView& member) {
  std::vector<MemberView> members;
  members.reserve(group.members().size() + 1);
  for (const ConsumerGroup::Entry& other : group.members()) {
    if (&other != replaced) members.push_back(MemberView::of(other));
  }
  members.insert(std::ranges::lower_bound(members, member.id, {}, &MemberView::id), member);
  return members;
}

std::vector<Partitions> compute_targets(Assignor assignor, std::vector<MemberView>& members, const ConsumerGroup& group,
                                        const MetadataImage& image) {
  move_static_members_first(members);
  AssignorInput input;
  Subscriptions subscriptions;
  for (const MemberView& member : members) {
    subscriptions[member.metadata].push_back(static_cast<AssignorInput::MemberIndex>(input.previous.size()));
    input.previous.push_back(member.target);
  }
  std::map<std::vector<const MemberList*>, std::size_t> list_indexes;
  for (const auto& [id, topic] : topics_of(subscriptions, group, image)) {
    const auto [list, is_new] = list_indexes.try_emplace(topic.subscriptions, input.subscriber_lists.size());
    if (is_new) input.subscriber_lists.push_back(merge(topic.subscriptions));
    input.topics.push_back({id, topic.partitions, list->second});
  }
  return assign(assignor, input);
}

}  // namespace muir::server::consumer
