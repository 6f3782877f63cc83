#include "server/broker/links/import/import_plan.h"

#include <utility>

#include "server/broker/links/import/import_calls.h"
#include "server/coordinator/share_state/share_state_command.h"
#include "server/metadata/state/internal_topics.h"
#include "server/runtime/shard.h"

namespace muir::server {
namespace {

// All tenants share the epochs of __transaction_state, so a customer's cluster may use up only a small part of them.
constexpr std::int32_t kCustomerCoordinatorEpochMax = 10'000'000;
constexpr std::int32_t kOwnCoordinatorEpochMax = 1'000'000'000;

std::map<Uuid, std::string> surveyed_topic_names(const MetadataImage& image, const CopySurvey& survey) {
  std::map<Uuid, std::string> names;
  for (const SurveyedPartition& copy : survey) {
    if (const TopicImage* const topic = image.topics.find(copy.topic_id))
      names.try_emplace(topic->id, topic->name.name);
  }
  return names;
}

std::int32_t coordinator_epoch_max_of(const LinkRecord& link) {
  const bool is_customer = !link.prefix.empty() && link.source_prefix.empty();
  return is_customer ? kCustomerCoordinatorEpochMax : kOwnCoordinatorEpochMax;
}

}  // namespace

CoordinatorTopics::CoordinatorTopics(MetadataImagePtr from)
    : image(std::move(from)),
      offsets(image->topics.find(kOffsetsTopic.view())),
      transactions(image->topics.find(kTransactionStateTopic.view())),
      shares(image->topics.find(StoredTopicView(kShareStateTopic))) {}

ImportPlan::ImportPlan(const LinkContext& context, const LinkedState& state, const ImportScope& scope)
    : state_(state),
      scope_(scope),
      topics_(context.image()),
      copies_(scope.survey, surveyed_topic_names(*topics_.image, scope.survey)),
      transactions_(copies_, {.is_failover = scope.is_failover,
                              .has_groups = state.group_count() > 0,
                              .offsets_partitions =
                                  topics_.offsets ? static_cast<std::int32_t>(topics_.offsets->partitions.size()) : 0,
                              .coordinator_epoch_max = coordinator_epoch_max_of(scope.link),
                              .now_ms = context.shard().clock().wall_ms(),
                              .verifies_partitions = context.config().transaction_partition_verification_enable}) {
  for (const LinkedTransaction& one : state.transactions())
    if (scope.has_transactional_id(one.id)) transactions_.add(one.id, one.metadata, one.is_incomplete);
  transactions_.add_unknown_producers();
}

std::optional<PlannedGroup> ImportPlan::next_group() {
  if (!unplanned_) {
    auto& groups = unplanned_.emplace();
    for (std::string& id : state_.group_ids()) groups.try_emplace(std::move(id));
    for (LinkedSharePartition& one : state_.share_partitions())
      groups[one.key.group_id].shares[one.key] = std::move(one.stored);
    // The filter may have changed since the source was last read.
    std::erase_if(groups, [this](const auto& group) { return !scope_.has_group(group.first); });
  }
  while (!unplanned_->empty()) {
    auto next = unplanned_->extract(unplanned_->begin());
    if (auto planned = plan_if_own(next.key(), std::move(next.mapped()))) return planned;
  }
  return std::nullopt;
}

// A group without a position in the copies is the link's only if it has members, and no position elsewhere.
std::optional<PlannedGroup> ImportPlan::plan_if_own(const std::string& id, PlannedGroup group) const {
  LinkedGroup source = state_.group(id);
  bool has_position = !source.offsets.empty() || !source.pending.empty();
  for (const auto& [key, stored] : group.shares) {
    const bool is_copy = copies_.find(key.topic_id, key.partition) != nullptr;
    (is_copy ? has_position : source.has_other_offsets) = true;
    group.shares_other_topic |= !is_copy && topics_.image->topics.find(key.topic_id) != nullptr;
  }
  if (scope_.names.infers_groups() && !has_position && (source.has_other_offsets || !source.has_members))
    return std::nullopt;
  ImportEntry& entry = group.entry;
  entry.id = id;
  entry.records = std::move(source.records);
  for (CoordinatorRecord& offset : source.offsets) entry.records.push_back(std::move(offset));
  for (auto& [producer, offsets] : source.pending)
    entry.pending.push_back({producer.id.value, producer.epoch, std::move(offsets)});
  return plan_group(std::move(group), copies_, transactions_);
}

std::vector<ImportEntry> share_entries_of(const PlannedGroup& group, const TopicImage& topic) {
  std::vector<ImportEntry> entries(topic.partitions.size(), ImportEntry{.id = group.entry.id});
  for (const auto& [key, stored] : group.shares) {
    const auto partition = static_cast<std::size_t>(coordinator_partition_in(topic, key.coordinator_key()));
    entries[partition].records.push_back(share_snapshot_record(key, stored));
  }
  return entries;
}

}  // namespace muir::server
