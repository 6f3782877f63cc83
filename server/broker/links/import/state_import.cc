#include "server/broker/links/import/state_import.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "server/broker/links/import/import_calls.h"
#include "server/broker/links/import/import_plan.h"
#include "server/broker/links/source/cluster_survey.h"
#include "server/broker/links/state/state_requests.h"
#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/record_cost.h"
#include "server/coordinator/share_state/share_state_command.h"
#include "server/metadata/links/link_configs.h"
#include "server/runtime/log.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

using UsedIds = std::set<std::string>;

constexpr std::chrono::seconds kInternalTopicWaitMax{5};
constexpr std::chrono::milliseconds kInternalTopicPollInterval{5};
constexpr std::size_t kResetProducersMax = 10'000;

std::vector<StoredTopic> missing_internal_topics(const CoordinatorTopics& topics, const LinkedState& state) {
  std::vector<StoredTopic> missing;
  const bool has_shares = (topics.shares == nullptr || topics.offsets == nullptr) && !state.share_partitions().empty();
  if (topics.offsets == nullptr && (has_shares || state.group_count() + state.transaction_count() > 0))
    missing.push_back(kOffsetsTopic);
  if (topics.transactions == nullptr && state.transaction_count() > 0) missing.push_back(kTransactionStateTopic);
  if (topics.shares == nullptr && has_shares) missing.emplace_back(kShareStateTopic);
  return missing;
}

// Adds the ids that the receivers have left as they are to `used`, unless that is null.
Task<LinkResult<>> send_import(ImportCalls& calls, UsedIds* used = nullptr) {
  const auto outcomes = co_await calls.send();
  if (!outcomes) co_return outcomes.error();
  for (const ImportCalls::Outcome& outcome : *outcomes) {
    if (used != nullptr) used->insert(outcome.reply.used_ids.begin(), outcome.reply.used_ids.end());
  }
  co_return LinkResult<>();
}

void log_used_ids(const LinkRecord& link, std::string_view kind, const UsedIds& ids) {
  for (const std::string& id : ids)
    log_warn("Kept the destination's own state", field("link", link.name), field("kind", kind), field("id", id));
}

std::int32_t leader_epoch_for(const TopicImage& topic, std::string_view transactional_id) {
  return topic.partition(PartitionId{coordinator_partition_in(topic, transactional_id)})->leader_epoch.value;
}

bool keeps_producer_id(const PlannedTransaction& planned) { return !planned.id.empty() && !planned.interrupted_epoch; }

Task<LinkResult<>> reset_producer_epochs(LinkContext& context, const LinkRecord& link, const ImportPlan& plan) {
  std::vector<ImportCall> bodies;
  for (const auto& [id, planned] : plan.transactions().by_producer()) {
    if (!keeps_producer_id(planned)) continue;
    if (bodies.empty() || bodies.back().producers.size() == kResetProducersMax) bodies.emplace_back();
    bodies.back().producers.push_back(
        {id, planned.metadata.producer.epoch, leader_epoch_for(*plan.topics().transactions, planned.id)});
  }
  for (ImportCall& body : bodies) {
    ImportCalls calls(context, link, kImportReset, std::move(body));
    calls.add_all(plan.topics().offsets);
    const auto sent = co_await send_import(calls);
    if (!sent) co_return sent;
  }
  co_return LinkResult<>();
}

// A producer must not write before its markers.  Open transactions are sent in both steps, so that the second one
// learns which of them no coordinator has taken.
Task<LinkResult<>> send_transactions(LinkContext& context, const LinkRecord& link, const ImportPlan& plan,
                                     bool has_marked, UsedIds& used) {
  ImportCalls calls(context, link, kImportWrite, {.is_failover = plan.transactions().rules().is_failover});
  const TopicImage* const topic = plan.topics().transactions;
  TurnBudget budget;
  for (const auto& [producer, planned] : plan.transactions().by_producer()) {
    const bool waits = keeps_producer_id(planned) && !planned.markers.empty();
    const bool is_due = has_marked ? waits || planned.stays_open() : !waits;
    if (is_due && !planned.id.empty())
      calls.add(topic->id, coordinator_partition_in(*topic, planned.id), planned.to_entry());
    if (budget.is_spent(1)) co_await budget.next();
  }
  const auto sent = co_await send_import(calls, &used);
  log_used_ids(link, "transactional id", used);
  co_return sent;
}

void add_abort_markers(const ImportPlan& plan, const TransactionMetadata& open, ImportCalls& calls) {
  for (const TopicPartition& partition : open.partitions) {
    const SurveyedPartition* const copy = plan.copies().find(partition.topic, partition.index);
    const ImportMarker marker{open.producer.id.value, open.producer.epoch, false,
                              copy != nullptr ? copy->end : INT64_MAX};
    calls.add(copy != nullptr ? copy->topic_id : plan.topics().offsets->id, partition.index, marker);
  }
}

// A coordinator loads again in its new epoch, so only those are raised that need it.
Task<LinkResult<>> raise_coordinator_epochs(LinkContext& context, const LinkRecord& link, const ImportPlan& plan) {
  const TopicImage* const topic = plan.topics().transactions;
  std::map<std::int32_t, std::int32_t> epochs;
  for (const auto& [producer, planned] : plan.transactions().by_producer()) {
    if (!keeps_producer_id(planned) || leader_epoch_for(*topic, planned.id) > planned.coordinator_epoch) continue;
    std::int32_t& epoch = epochs[coordinator_partition_in(*topic, planned.id)];
    epoch = std::max(epoch, planned.coordinator_epoch + 1);
  }
  if (epochs.empty()) co_return LinkResult<>();
  LinkChange change = change_in_phase(link);
  for (const auto& [partition, epoch] : epochs) change.epochs.push_back({topic->id, partition, epoch});
  co_return co_await context.change(std::move(change));
}

Task<LinkResult<>> import_groups(LinkContext& context, const LinkRecord& link, ImportPlan& plan) {
  const CoordinatorTopics& topics = plan.topics();
  ImportCalls groups(context, link, kImportWrite, {.is_failover = plan.transactions().rules().is_failover});
  std::vector<PlannedGroup> share_groups;
  TurnBudget budget;
  for (auto group = plan.next_group(); group; group = plan.next_group()) {
    if (budget.is_spent(1 + group->entry.records.size())) co_await budget.next();
    if (group->entry.records.empty() && group->entry.pending.empty()) continue;
    groups.add(topics.offsets->id, coordinator_partition_in(*topics.offsets, group->entry.id), group->entry);
    if (group->is_share_group && topics.shares != nullptr) share_groups.push_back(std::move(*group));
  }
  UsedIds used;
  auto done = co_await reset_producer_epochs(context, link, plan);
  if (done) done = co_await send_import(groups, &used);
  log_used_ids(link, "group", used);
  for (auto group = share_groups.begin(); done && group != share_groups.end();) {
    constexpr std::size_t kIdBytesMax = 64 << 10;  // Each id is repeated for every partition.
    ImportCalls shares(context, link, kImportWrite);
    for (std::size_t bytes = 0; group != share_groups.end() && bytes < kIdBytesMax; ++group) {
      if (used.contains(group->entry.id)) continue;
      bytes += sizeof(ImportEntry) + group->entry.id.size();
      std::int32_t partition = 0;
      for (ImportEntry& entry : share_entries_of(*group, *topics.shares))
        shares.add(topics.shares->id, partition++, std::move(entry));
    }
    done = co_await send_import(shares);
  }
  co_return done;
}

// The other coordinators learn of this step first.  Otherwise a delayed call of the last step could write pending
// offsets after their transaction has ended, or replace a group that is in use.
Task<LinkResult<>> import_transactions(LinkContext& context, const LinkRecord& link, const ImportPlan& plan) {
  ImportCalls fence(context, link, kImportWrite);
  fence.add_all(plan.topics().offsets);
  fence.add_all(plan.topics().shares);
  auto done = co_await send_import(fence);
  UsedIds used;
  if (done) done = co_await send_transactions(context, link, plan, false, used);
  co_return done;
}

Task<LinkResult<>> write_markers(LinkContext& context, const LinkRecord& link, const ImportPlan& plan,
                                 bool skips_offline) {
  ImportCalls markers(context, link, link.phase == LinkPhase::promoted ? kImportFinish : kImportMark);
  for (const auto& [producer, planned] : plan.transactions().by_producer()) {
    for (const auto& [open, marker] : planned.markers) {
      const auto* const partition =
          plan.topics().image->topics.find(open.copy->topic_id, PartitionId{open.copy->partition});
      const bool is_offline = partition == nullptr || !partition->has_leader() || !open.copy->has_enough_replicas;
      if (!skips_offline || !is_offline) markers.add(open.copy->topic_id, open.copy->partition, marker);
    }
  }
  co_return co_await send_import(markers);
}

Task<LinkResult<>> import_marked_transactions(LinkContext& context, const LinkRecord& link, const ImportPlan& plan) {
  UsedIds used;
  auto done = co_await send_transactions(context, link, plan, true, used);
  // A client of this cluster has taken these ids after the check for conflicts.
  ImportCalls orphans(context, link, kImportMark);
  for (const auto& [producer, planned] : plan.transactions().by_producer()) {
    if (used.contains(planned.id)) add_abort_markers(plan, planned.metadata, orphans);
  }
  if (done) done = co_await send_import(orphans);
  co_return done;
}

}  // namespace

StateImport::StateImport(LinkContext& context, const LinkRecord& link, const LinkedState& state,
                         const CopySurvey& survey, bool is_failover, const TransactionalIds& ids)
    : context_(context), link_(link), state_(state) {
  ImportScope whole{link, {}, {}, is_failover, ids};
  if (const auto settings = LinkSettings::read(link.settings)) whole.names = LinkNames(link, *settings);
  whole.names.exclude_own_tenants(context, link);
  scopes_.push_back(whole);
  const MetadataImagePtr image = context.image();
  std::map<std::string, std::size_t, std::less<>> by_prefix;
  for (const auto& [prefix, salt] : producer_id_salts(*image)) {
    if (!carries_tenants(link) || !mirrored_items(*image, link.name).contains(tenant_item(prefix))) continue;
    by_prefix[prefix] = scopes_.size();
    whole.link.prefix = whole.link.source_prefix = prefix;
    scopes_.push_back(whole);
    scopes_.front().names.exclude_tenant(prefix);
  }
  for (const SurveyedPartition& copy : survey) {
    const auto found = by_prefix.find(tenant_prefix_in(topic_name_in(*image, copy.topic_id)));
    scopes_[found == by_prefix.end() ? 0 : found->second].survey.push_back(copy);
  }
}

// Each step begins with this, so that it finds the topics in the image.
Task<LinkResult<>> StateImport::prepare() {
  if (!link_.prefix.empty() && producer_id_salt(*context_.image(), link_.prefix) == 0) {
    LinkChange change = change_in_phase(link_);
    change.producer_id_salt =
        static_cast<std::int64_t>(load_big_endian<std::uint64_t>(Uuid::random().bytes.data()) >> 2) | 1;
    const auto changed = co_await context_.change(std::move(change));
    if (!changed) co_return changed;
  }
  const std::vector<StoredTopic> missing = missing_internal_topics(CoordinatorTopics(context_.image()), state_);
  co_await context_.broker().topic_creation.begin(missing, std::nullopt);
  const Clock& clock = context_.shard().clock();
  const Instant deadline = clock.now() + kInternalTopicWaitMax;
  const auto exists = [this](const StoredTopic& topic) {
    return context_.image()->topics.find(topic.view()) != nullptr;
  };
  while (clock.now() < deadline && !std::ranges::all_of(missing, exists))
    co_await sleep_until(clock.now() + kInternalTopicPollInterval);
  const std::vector<StoredTopic> left = missing_internal_topics(CoordinatorTopics(context_.image()), state_);
  if (left.empty()) co_return LinkResult<>();
  co_return LinkError{fmt::format("Failed to create {}. Check that its replication factor fits the running brokers.",
                                  left.front().name)};
}

Task<LinkResult<>> StateImport::run(Step step, bool skips_offline) {
  const auto prepared = co_await prepare();
  if (!prepared) co_return prepared;
  const IndexedWork work = [&](std::size_t i) { return run_in(scopes_[i], step, skips_offline); };
  co_return co_await run_for_each_index(scopes_.size(), work);
}

Task<LinkResult<>> StateImport::run_in(const ImportScope& scope, Step step, bool skips_offline) {
  ImportPlan plan(context_, state_, scope);
  if (step == Step::conflicts) co_return co_await find_import_conflicts(context_, scope.link, plan);
  if (step == Step::coordinator_epochs) co_return co_await raise_coordinator_epochs(context_, scope.link, plan);
  if (step == Step::groups) co_return co_await import_groups(context_, scope.link, plan);
  if (step == Step::transactions) co_return co_await import_transactions(context_, scope.link, plan);
  auto done = co_await write_markers(context_, scope.link, plan, skips_offline);
  if (done && step == Step::markers) done = co_await import_marked_transactions(context_, scope.link, plan);
  co_return done;
}

// A link that only excludes topics moves all the rest, and so does one whose proxies do not know their clients.  The
// rest has no id that an earlier link has moved.
Task<LinkResult<TransactionalIds>> StateImport::infer_ids(TransactionalIds used) {
  if (!scopes_.front().names.infers_transactional_ids()) co_return TransactionalIds();
  const bool takes_rest = !used || !scopes_.front().names.lists_topics();
  const CoordinatorTopics topics(context_.image());
  ImportCalls calls(context_, link_, kImportDescribe);
  if (takes_rest) calls.add_all(topics.transactions);
  const auto outcomes = co_await calls.send();
  if (!outcomes) co_return outcomes.error();
  std::set<std::string> own;
  for (const ImportScope& scope : scopes_) {
    const ImportPlan plan(context_, state_, scope);
    const auto is_copy = [&plan](const TopicPartition& one) {
      return plan.copies().find(one.topic, one.index) != nullptr;
    };
    for (const auto& [producer, planned] : plan.transactions().by_producer()) {
      const auto has_id = [&id = planned.id](const auto& one) { return one.reply.producer_ids.contains(id); };
      if (!plan.copies().traces_of(producer).empty() || std::ranges::any_of(planned.source.partitions, is_copy) ||
          (used && used->contains(planned.id)) || (takes_rest && std::ranges::none_of(*outcomes, has_id)))
        own.insert(planned.id);
    }
  }
  own.erase("");
  for (ImportScope& scope : scopes_) scope.ids = own;
  co_return TransactionalIds(std::move(own));
}

std::set<std::string> StateImport::group_ids() const {
  std::set<std::string> ids;
  for (const ImportScope& scope : scopes_) {
    ImportPlan plan(context_, state_, scope);
    while (const auto group = plan.next_group()) ids.insert(group->entry.id);
  }
  return ids;
}

std::vector<LinkedMember> StateImport::members() const {
  std::vector<LinkedMember> all = state_.members();
  if (!all.empty() && scopes_.front().names.infers_groups())
    std::erase_if(all, [own = group_ids()](const LinkedMember& member) { return !own.contains(member.group); });
  return all;
}

// Transactions come first: their markers can still commit offsets.
Task<LinkResult<>> StateImport::wipe(std::vector<LinkRange> discarded) {
  ImportCall of_groups, of_transactions{.ids = scopes_.front().ids};
  of_groups.discarded = std::move(discarded);
  if (is_in_drill(link_)) of_groups.ids = group_ids();
  if (is_in_drill(link_) && !of_transactions.ids) {
    of_transactions.ids.emplace();
    for (const LinkedTransaction& one : state_.transactions()) of_transactions.ids->insert(one.id);
  }
  std::set<std::int64_t> producers;
  for (const ImportScope& scope : scopes_) {
    for (const SurveyedPartition& copy : scope.survey)
      for (const SurveyedProducer& producer : copy.producers) producers.insert(producer.id);
  }
  for (const std::int64_t id : producers) of_transactions.producers.push_back({id});
  const CoordinatorTopics topics(context_.image());
  const std::vector<const TopicImage*> in_order{topics.transactions, topics.offsets, topics.shares};
  for (const TopicImage* const topic : in_order) {
    ImportCalls calls(context_, link_, kImportWipe, topic == topics.transactions ? of_transactions : of_groups);
    calls.add_all(topic);
    UsedIds ending;
    const auto sent = co_await send_import(calls, &ending);
    if (!sent) co_return sent;
    if (!ending.empty())
      co_return LinkError{fmt::format("The transaction of {} waits for its markers.", *ending.begin())};
  }
  co_return LinkResult<>();
}

PromotionReport StateImport::report() const {
  PromotionReport report{.is_failover = scopes_.front().is_failover, .transactional_ids = scopes_.front().ids};
  for (const ImportScope& scope : scopes_) {
    ImportPlan plan(context_, state_, scope);
    std::ranges::move(plan.transactions().report(), std::back_inserter(report.transactions));
    if (!scope.is_failover) continue;
    while (const auto group = plan.next_group()) std::ranges::copy(group->cuts, std::back_inserter(report.cut_offsets));
  }
  return report;
}

}  // namespace muir::server
