#include "server/coordinator/consumer_group/consumer_group.h"

#include <algorithm>
#include <limits>
#include <set>

#include "server/coordinator/group/topics_hash.h"

namespace muir::server::consumer {
namespace {

std::int64_t hash_of(const MetadataImage& image, const Counts& topics) {
  std::vector<std::string_view> names;
  names.reserve(topics.size());
  for (const auto& [name, count] : topics) names.emplace_back(name);
  return hash_of_topics(image, names);
}

}  // namespace

GroupEpoch GroupEpoch::next(std::int64_t hash) const {
  return {epoch == std::numeric_limits<std::int32_t>::max() ? epoch : epoch + 1, hash};
}

std::ptrdiff_t count_of(const Counts& counts, std::string_view name) {
  const auto found = counts.find(name);
  return found == counts.end() ? 0 : found->second;
}

bool add_count(Counts& counts, std::string_view name, std::ptrdiff_t by) {
  const auto found = counts.find(name);
  if (found == counts.end()) return counts.emplace(name, by).second;
  found->second += by;
  if (found->second != 0) return false;
  counts.erase(found);
  return true;
}

const ConsumerGroup::Entry* ConsumerGroup::find(std::string_view member_id) const {
  const auto found = members_.find(member_id);
  return found == members_.end() ? nullptr : &*found;
}

const ConsumerGroup::Entry* ConsumerGroup::find_static(std::optional<std::string_view> instance_id) const {
  const std::string* member_id = instance_id ? static_members_.find(*instance_id) : nullptr;
  return member_id == nullptr ? nullptr : find(*member_id);
}

const ResolvedRegex* ConsumerGroup::find_resolved(std::string_view regex) const {
  const auto found = resolved_.find(regex);
  return found == resolved_.end() ? nullptr : &found->second;
}

bool ConsumerGroup::is_offered_by_all_classic_members(std::string_view protocol) const {
  return static_cast<std::size_t>(count_of(classic_protocols_, protocol)) == classic_members_;
}

Assignor ConsumerGroup::preferred_assignor(const ConsumerSettings& settings, const std::optional<std::string>& from,
                                           const std::optional<std::string>& to) const {
  return std::ranges::max(settings.assignors, {}, [&](Assignor assignor) {
    const std::string_view name = name_of(assignor);
    return count_of(assignors_, name) - (from == name ? 1 : 0) + (to == name ? 1 : 0);
  });
}

std::int64_t ConsumerGroup::topics_hash(const Context& context) const {
  if (known_hash_.topics_version != context.topics_version) {
    known_hash_ = {context.topics_version, hash_of(*context.image, topics_)};
  }
  return known_hash_.hash;
}

std::string_view ConsumerGroup::state() const {
  if (members_.empty()) return "Empty";
  if (group_epoch.epoch > target_epoch.epoch) return "Assigning";
  const auto is_reconciled = [this](const Entry& member) {
    return member.second.current.is_reconciled_to(target_epoch.epoch);
  };
  return std::ranges::all_of(members_, is_reconciled) ? "Stable" : "Reconciling";
}

ConsumerGroup::Entry& ConsumerGroup::get_or_create(std::string_view member_id) {
  return *members_.try_emplace(std::string(member_id)).first;
}

void ConsumerGroup::set_metadata(std::string_view member_id, MemberMetadata metadata) {
  auto& [id, member] = get_or_create(member_id);
  count(metadata, +1);
  count(member.metadata, -1);
  if (member.metadata.instance_id) static_members_.remove(*member.metadata.instance_id, id);
  if (metadata.instance_id) static_members_.add(*metadata.instance_id, id);
  member.metadata = std::move(metadata);
}

void ConsumerGroup::set_current(std::string_view member_id, CurrentAssignment current) {
  Member& member = get_or_create(member_id).second;
  count(current, +1);
  count(member.current, -1);
  member.current = std::move(current);
}

void ConsumerGroup::set_target(std::string_view member_id, std::optional<Partitions> target) {
  get_or_create(member_id).second.target = std::move(target);
}

void ConsumerGroup::remove(std::string_view member_id) {
  set_metadata(member_id, {});
  set_current(member_id, {});
  members_.erase(members_.find(member_id));
}

void ConsumerGroup::set_resolved(std::string_view regex, std::optional<ResolvedRegex> resolved) {
  if (resolved) count(resolved->topics, +1);
  if (const auto old = resolved_.find(regex); old != resolved_.end()) {
    count(old->second.topics, -1);
    resolved_.erase(old);
  }
  if (resolved) resolved_.emplace(regex, std::move(*resolved));
}

void ConsumerGroup::count(const MemberMetadata& metadata, std::ptrdiff_t by) {
  count(metadata.topics, by);
  if (!metadata.regex.empty()) add_count(regexes_, metadata.regex, by);
  if (metadata.assignor) add_count(assignors_, *metadata.assignor, by);
  if (!metadata.classic) return;
  classic_members_ += static_cast<std::size_t>(by);
  std::set<std::string_view> seen;
  for (const MemberProtocol& protocol : metadata.classic->protocols) {
    if (seen.insert(protocol.name).second) add_count(classic_protocols_, protocol.name, by);
  }
}

void ConsumerGroup::count(const TopicNames& topics, std::ptrdiff_t by) {
  for (const std::string& topic : topics) {
    if (add_count(topics_, topic, by)) known_hash_ = {};
  }
}

void ConsumerGroup::count(const CurrentAssignment& current, std::ptrdiff_t by) {
  for (const PartitionEpochs* partitions : {&current.assigned, &current.revoking}) {
    for (const auto& [partition, epoch] : *partitions) {
      const auto owners = owners_.try_emplace(partition).first;
      owners->second += by;
      if (owners->second == 0) owners_.erase(owners);
    }
  }
}

void SubscriptionChange::add(const MemberMetadata& member, std::ptrdiff_t by) {
  add(member.topics, by);
  if (!member.regex.empty()) add_count(regexes_, member.regex, by);
}

void SubscriptionChange::add(const TopicNames& topics, std::ptrdiff_t by) {
  for (const std::string& topic : topics) add_count(topics_, topic, by);
}

std::vector<std::string_view> SubscriptionChange::unused_regexes() const {
  std::vector<std::string_view> unused;
  for (const auto& [regex, by] : regexes_) {
    if (group_.subscribers_of_regex(regex) + by == 0) unused.emplace_back(regex);
  }
  return unused;
}

std::int64_t SubscriptionChange::topics_hash(const Context& context) const {
  Counts changes = topics_;
  for (const std::string_view regex : unused_regexes()) {
    const ResolvedRegex* resolved = group_.find_resolved(regex);
    if (resolved == nullptr) continue;
    for (const std::string& topic : resolved->topics) add_count(changes, topic, -1);
  }
  const auto is_read_before_and_after = [this](const Counts::value_type& change) {
    const std::ptrdiff_t before = count_of(group_.topics(), change.first);
    return before > 0 && before + change.second > 0;
  };
  if (std::ranges::all_of(changes, is_read_before_and_after)) return group_.topics_hash(context);
  for (const auto& [topic, count] : group_.topics()) add_count(changes, topic, count);
  return hash_of(*context.image, changes);
}

}  // namespace muir::server::consumer
