#include "server/coordinator/share_group/share_group_view.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace muir::server {

std::vector<std::string_view> ShareGroupView::subscribed_topics() const {
  const ShareMember* const before = group_.find_member(member_id_);
  std::vector<std::string_view> of_others;
  for (const auto& [topic, count] : group_.subscribers) {
    if (count > 1 || before == nullptr || !std::ranges::binary_search(before->metadata.topics, topic))
      of_others.emplace_back(topic);
  }
  if (metadata_ == nullptr) return of_others;
  const std::vector<std::string_view> own(metadata_->topics.begin(), metadata_->topics.end());
  std::vector<std::string_view> all;
  std::ranges::set_union(of_others, own, std::back_inserter(all));
  return all;
}

SharedPartitions ShareGroupView::assignable_partitions() const {
  SharedPartitions assignable;
  for (const std::string_view name : subscribed_topics()) {
    const TopicImage* const topic = image_.topics.find(StoredTopicView(name));
    const auto known = topic != nullptr ? group_.state_topics.find(topic->id) : group_.state_topics.end();
    if (known != group_.state_topics.end() && !known->second.initialized.empty())
      assignable.emplace(known->first, known->second.initialized);
  }
  return assignable;
}

bool ShareGroupView::is_target_complete() const {
  SharedPartitions assigned;
  for (const auto& [member_id, target] : group_.targets) {
    for (const auto& [topic, partitions] : target) assigned[topic].insert(partitions.begin(), partitions.end());
  }
  return assigned == assignable_partitions();
}

SharedPartitions ShareGroupView::uninitialized_partitions() const {
  SharedPartitions missing;
  for (const std::string_view name : subscribed_topics()) {
    const TopicImage* const topic = image_.topics.find(StoredTopicView(name));
    if (topic == nullptr) continue;
    const auto known = group_.state_topics.find(topic->id);
    for (const auto& [index, registration] : topic->partitions) {
      if (known == group_.state_topics.end() || !known->second.initialized.contains(index.value))
        missing[topic->id].insert(index.value);
    }
  }
  return missing;
}

std::set<Uuid> ShareGroupView::ids_of(const std::vector<std::string>& topics) const {
  std::set<Uuid> ids;
  for (const std::string& name : topics) {
    if (const TopicImage* const topic = image_.topics.find(StoredTopicView(name))) ids.insert(topic->id);
  }
  return ids;
}

std::map<std::string_view, SharedPartitions> ShareGroupView::assign() const {
  std::map<std::string_view, const ShareMemberMetadata*> members;
  for (const auto& [id, member] : group_.members) {
    if (id != member_id_) members.emplace(id, &member.metadata);
  }
  if (metadata_ != nullptr) members.emplace(member_id_, metadata_);
  std::vector<ShareSubscriber> subscribers;
  subscribers.reserve(members.size());
  for (const auto& [id, metadata] : members) subscribers.push_back({ids_of(metadata->topics), group_.find_target(id)});
  std::vector<SharedPartitions> assignments = assign_simple(subscribers, assignable_partitions());
  std::map<std::string_view, SharedPartitions> targets;
  auto assignment = assignments.begin();
  for (const auto& [id, metadata] : members) targets.emplace(id, std::move(*assignment++));
  return targets;
}

SharedPartitions ShareGroupView::only_subscribed(SharedPartitions partitions) const {
  const std::set<Uuid> subscribed = ids_of(metadata_->topics);
  std::erase_if(partitions, [&subscribed](const auto& topic) { return !subscribed.contains(topic.first); });
  return partitions;
}

}  // namespace muir::server
