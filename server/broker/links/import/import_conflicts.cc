#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/import/import_calls.h"
#include "server/broker/links/import/import_plan.h"
#include "server/coordinator/host/record_cost.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

constexpr std::size_t kConflictNamesMax = 5;

class ConflictCheck {
 public:
  explicit ConflictCheck(const CoordinatorTopics& topics) : topics_(topics) {}

  void add_local(const TopicImage* topic, const ImportCalls::Outcomes& outcomes) {
    for (const auto& [leader, reply] : outcomes) {
      used_groups_.insert(reply.used_ids.begin(), reply.used_ids.end());
      for (const auto& [id, producer] : reply.producer_ids) {
        used_transactional_ids_.insert(id);
        owners_[producer] = id;
      }
      std::int64_t& bytes_max = message_bytes_max_.try_emplace(topic, reply.message_bytes_max).first->second;
      bytes_max = std::min(bytes_max, reply.message_bytes_max);
      if (reply.state_room) room_[leader] = *reply.state_room;
    }
  }

  void check(const PlannedGroup& group) {
    const std::string& id = group.entry.id;
    if (used_groups_.contains(id))
      note("Stop the clients of these groups at the destination, or exclude the groups", id);
    count(StateTopicKind::groups, *topics_.offsets, coordinator_partition_in(*topics_.offsets, id), group.entry);
    if (group.shares_other_topic)
      note("These share groups would lose their state in the topics of another link. Exclude them", id);
    if (group.shares.empty()) return;
    std::int32_t partition = 0;
    for (const ImportEntry& entry : share_entries_of(group, *topics_.shares))
      count(StateTopicKind::shares, *topics_.shares, partition++, entry);
  }

  void check(const PlannedTransaction& planned, const ImportRules& rules) {
    const std::string& id = planned.id;
    if (used_transactional_ids_.contains(id)) {
      note("These transactional ids exist at the destination, until transactional.id.expiration.ms removes them", id);
    } else {
      check_owner(id, planned.metadata.producer.id);
      check_owner(id, planned.metadata.next_producer_id);
    }
    if (planned.coordinator_epoch > rules.coordinator_epoch_max)
      note(fmt::format("These transactional ids have markers with a coordinator epoch above {}",
                       rules.coordinator_epoch_max),
           id);
    count(StateTopicKind::transactions, *topics_.transactions, coordinator_partition_in(*topics_.transactions, id),
          planned.to_entry());
  }

  LinkResult<> result() {
    for (const auto& [broker, room] : room_) {
      if (needed_[broker] > std::max<std::int64_t>(room, 0))
        note("Raise max.state.bytes of the tenant",
             fmt::format("broker {} needs {} bytes more", broker.value, needed_[broker] - room));
    }
    std::string text;
    for (const auto& [problem, names] : problems_) {
      text += (text.empty() ? "" : " ") + problem;
      std::size_t shown = 0;
      for (auto name = names.begin(); name != names.end() && shown < kConflictNamesMax; ++name)
        text += fmt::format("{} {}", shown++ == 0 ? ':' : ',', name->substr(0, 200));
      text += shown < names.size() ? fmt::format(" and {} more.", names.size() - shown) : ".";
    }
    return text.empty() ? LinkResult<>() : LinkError{std::move(text), true};
  }

 private:
  void note(const std::string& problem, const std::string& name) { problems_[problem].insert(name); }

  void check_owner(const std::string& id, ProducerId producer) {
    const auto owner = owners_.find(producer.value);
    if (owner == owners_.end()) return;
    note("These transactional ids have the producer id of another one at the destination",
         fmt::format("{} (as {})", id, owner->second));
  }

  void count(StateTopicKind kind, const TopicImage& topic, std::int32_t partition, const ImportEntry& entry) {
    constexpr std::int64_t kGroupBytes = 1024;
    std::int64_t& needed = needed_[topic.partition(PartitionId{partition})->leader];
    if (kind == StateTopicKind::groups) needed += kGroupBytes;
    const auto add = [&](const CoordinatorRecord& record) {
      if (!fits_into_topic(record, message_bytes_max_[&topic]))
        note(fmt::format("These have a record above 4 MiB or max.message.bytes of {}", topic.name.name), entry.id);
      const auto key = room_.empty() ? std::nullopt : StateKey::parse(kind, record.key);
      if (key) needed += cost_of_record(kind, *key, *record.value).memory;
    };
    std::ranges::for_each(entry.records, add);
    for (const ImportedOffsets& offsets : entry.pending) std::ranges::for_each(offsets.records, add);
  }

  const CoordinatorTopics& topics_;
  std::set<std::string> used_groups_;
  std::set<std::string> used_transactional_ids_;
  std::map<std::int64_t, std::string> owners_;  // By producer id.
  std::map<const TopicImage*, std::int64_t> message_bytes_max_;
  std::map<NodeId, std::int64_t> room_;  // Empty without a tenant.
  std::map<NodeId, std::int64_t> needed_;
  std::map<std::string, std::set<std::string>> problems_;
};

}  // namespace

Task<LinkResult<>> find_import_conflicts(LinkContext& context, const LinkRecord& link, ImportPlan& plan) {
  ConflictCheck conflicts(plan.topics());
  const std::vector<const TopicImage*> topics{plan.topics().offsets, plan.topics().transactions, plan.topics().shares};
  for (const TopicImage* const topic : topics) {
    ImportCalls calls(context, link, kImportDescribe);
    calls.add_all(topic);
    const auto outcomes = co_await calls.send();
    if (!outcomes) co_return outcomes.error();
    conflicts.add_local(topic, *outcomes);
  }
  TurnBudget budget;
  for (auto group = plan.next_group(); group; group = plan.next_group()) {
    conflicts.check(*group);
    if (budget.is_spent(1 + group->entry.records.size())) co_await budget.next();
  }
  for (const auto& [producer, planned] : plan.transactions().by_producer()) {
    if (!planned.id.empty()) conflicts.check(planned, plan.transactions().rules());
    if (budget.is_spent(1)) co_await budget.next();
  }
  co_return conflicts.result();
}

}  // namespace muir::server
