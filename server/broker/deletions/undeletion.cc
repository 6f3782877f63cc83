#include "server/broker/deletions/undeletion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/broker/deletions/removed_records.h"
#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/kraft/channel/deletion_changes.h"
#include "server/kraft/channel/node_services.h"
#include "server/replica/repair/remains_keeper.h"
#include "server/replica/replica_manager.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

struct KeptSurvey {
  std::map<Uuid, std::vector<KeptLog>> logs;
  std::set<NodeId> responding;

  bool all_respond(const Replicas& brokers) const {
    return std::ranges::all_of(brokers, [this](NodeId broker) { return responding.contains(broker); });
  }

  bool all_respond(const DeletionNote::Partition& noted, const PartitionRegistration* source) const {
    return all_respond(noted.replicas) && (source == nullptr || all_respond(source->replicas));
  }

  // A leader may be alone in knowing of its last removal.  After a change of leaders, any replica may have led.
  bool leaders_respond(const PartitionRegistration& source, bool has_same_leader) const {
    return has_same_leader ? responding.contains(source.leader) : all_respond(source.replicas);
  }
};

Task<void> survey_kept_logs(Links& calls, NodeId broker, std::int64_t epoch, const KeptLogsQuery& query,
                            KeptSurvey& survey) {
  const std::chrono::seconds timeout{query.prepares ? 20 : 5};
  const LinkReply reply = co_await calls.call(broker, deletion_call(kKeptLogsVerb, query), timeout);
  std::vector<KeptLog> logs;
  if (!reply || !read_link_json(*reply, logs)) co_return;
  survey.responding.insert(broker);
  for (KeptLog& log : logs) {
    log.broker = broker.value;
    log.broker_epoch = epoch;
    survey.logs[log.id].push_back(std::move(log));
  }
}

// Leaves the logs that return in sync, and returns whether they have all committed records.  After restarts, the
// longest log of those that were in sync has them.
bool choose_logs(const DeletionNote::Partition& partition, std::vector<KeptLog>& logs) {
  const auto was_in_sync = [&](const KeptLog& log) { return contains(partition.in_sync, NodeId{log.broker}); };
  const auto is_complete = [&](const KeptLog& log) { return log.is_whole && was_in_sync(log); };
  std::set<std::int32_t> brokers;
  std::erase_if(logs, [&](const KeptLog& log) { return !brokers.insert(log.broker).second; });
  std::ranges::stable_sort(logs, std::greater(),
                           [](const KeptLog& log) { return std::tuple(log.leader_epoch, log.end, !log.is_damaged); });
  if (std::ranges::any_of(logs, is_complete)) {
    std::erase_if(logs, std::not_fn(is_complete));
    return true;
  }
  const bool has_all = partition.in_sync.empty()
                           ? logs.size() == partition.replicas.size()
                           : std::ranges::count_if(logs, was_in_sync) == std::ssize(partition.in_sync);
  logs.resize(std::min<std::size_t>(logs.size(), 1));
  return has_all && (logs.empty() || !logs.front().is_damaged);
}

// A broker that crashes within a removal and then loses its replica leaves a log without usable records.  It does not
// count if a replica has seen all removals, because the topic still has what that one has not kept.
void drop_abandoned_logs(const PartitionRegistration& source, std::vector<KeptLog>& logs) {
  const auto is_of_replica = [&source](const KeptLog& log) { return contains(source.replicas, NodeId{log.broker}); };
  const auto has_seen_all = [&](const KeptLog& log) {
    return is_of_replica(log) && log.removed.end >= 0 && log.knows_start && log.knows_end;
  };
  if (std::ranges::any_of(logs, has_seen_all))
    std::erase_if(logs, [&](const KeptLog& log) { return log.is_damaged && log.held.empty() && !is_of_replica(log); });
}

// The same for removed records.  A partition may have lost none.  `counts_joins` assumes that they will succeed.
bool choose_removed(const DeletionNote::Partition& partition, const PartitionRegistration* source, bool has_same_leader,
                    const KeptSurvey& survey, bool counts_joins, ReturnPlan& plan) {
  std::vector<KeptLog>& logs = plan.wanted.in_sync.back();
  const auto responds = [&](NodeId node) { return survey.responding.contains(node); };
  const bool all_respond = survey.all_respond(partition, source);
  const bool needs_store = std::ranges::any_of(logs, &KeptLog::needs_store);
  const bool has_leaders = source == nullptr || survey.leaders_respond(*source, has_same_leader);
  if (logs.empty()) return all_respond || (has_leaders && std::ranges::any_of(partition.in_sync, responds));
  if (source != nullptr) drop_abandoned_logs(*source, logs);
  RecordsChoice choice = choose_records(std::move(logs), partition.replicas.size(), all_respond);
  logs = std::move(choice.logs);
  plan.has_failed_copy |= counts_joins ? needs_store && !choice.is_complete_after_join
                                       : !choice.is_complete && choice.is_complete_after_join;
  if (choice.join && counts_joins) {
    plan.offset_count += choice.join->target.start - choice.join->start;
    plan.joins.push_back(std::move(*choice.join));
  }
  return (all_respond || has_leaders) && (counts_joins ? choice.is_complete_after_join : choice.is_complete);
}

ReturnPlan plan_return(const MetadataImage& image, const DeletionNote& note, KeptSurvey& survey, bool counts_joins) {
  constexpr std::size_t kNamedMax = 20;
  ReturnPlan plan{{.id = note.id, .source_epochs = leader_epochs_of_source(image, note)}};
  std::map<std::int64_t, std::vector<KeptLog>> by_partition;
  for (const KeptLog& log : survey.logs[note.id]) by_partition[log.partition].push_back(log);
  std::vector<std::int64_t> incomplete;
  bool lacks_broker = false;
  const bool has_same_leaders = plan.wanted.source_epochs == note.source_epochs;
  for (const DeletionNote::Partition& partition : note.partitions) {
    const std::int64_t index = std::ssize(plan.wanted.in_sync);
    std::vector<KeptLog>& chosen = plan.wanted.in_sync.emplace_back(std::move(by_partition[index]));
    const auto rank = [&](const KeptLog& log) { return std::ranges::find(partition.replicas, NodeId{log.broker}); };
    std::ranges::stable_sort(chosen, {}, rank);
    if (!note.is_of_records())
      std::erase_if(chosen, [&](const KeptLog& log) { return rank(log) == partition.replicas.end(); });
    const bool is_fetching = std::ranges::any_of(chosen, &KeptLog::is_fetching);
    const std::size_t earlier_joins = plan.joins.size();
    // The partition that has lost the records of the note, if it still exists.
    const auto* const source = image.topics.find(note.source_id, PartitionId{static_cast<std::int32_t>(index)});
    const bool is_complete = note.is_of_records()
                                 ? choose_removed(partition, source, has_same_leaders, survey, counts_joins, plan)
                                 : choose_logs(partition, chosen);
    if (!chosen.empty()) plan.offset_count += std::max<std::int64_t>(chosen.front().end - chosen.front().start, 0);
    plan.is_fetching |= is_fetching && (!is_complete || plan.joins.size() > earlier_joins);
    if (is_complete) continue;
    incomplete.push_back(index);
    lacks_broker |= !survey.all_respond(partition, source);
  }
  if (incomplete.empty()) return plan;
  plan.problem = fmt::format("records may be missing in partition {}{} ({})",
                             fmt::join(std::span(incomplete).first(std::min(incomplete.size(), kNamedMax)), ", "),
                             incomplete.size() > kNamedMax ? ", ..." : "",
                             plan.has_failed_copy
                                 ? "a broker has failed to copy them, and its log says why; its disk may be too full"
                             : lacks_broker ? "one of their brokers does not respond"
                                            : "the brokers no longer have all their files");
  return plan;
}

Task<std::vector<ReturnPlan>> plan_returns(Links& calls, const std::vector<DeletionNote>& notes, bool prepares,
                                           bool counts_joins) {
  KeptLogsQuery query{.prepares = prepares};
  for (const DeletionNote& note : notes) query.ids.push_back(note.id);
  KeptSurvey survey;
  const MetadataImagePtr image = calls.image();
  TaskGroup asking;
  for (const auto& [id, broker] : image->cluster.brokers())
    if (broker->is_active())
      asking.spawn("ask for kept logs", survey_kept_logs(calls, id, broker->epoch, query, survey));
  co_await asking.close();
  std::vector<ReturnPlan> plans;
  plans.reserve(notes.size());
  for (const DeletionNote& note : notes) plans.push_back(plan_return(*image, note, survey, counts_joins));
  co_return plans;
}

// Adds the notes to `running` whose joins go on.  The next survey shows what the others have achieved.
Task<void> join_on_broker(Links& calls, NodeId broker, std::vector<KeptJoin> joins, std::set<Uuid>& running) {
  const LinkReply reply = co_await calls.call(broker, deletion_call(kKeptJoinVerb, joins), std::chrono::seconds{15});
  if (reply) read_link_json(*reply, running);
}

// A controller of another release keeps no outcomes, and must not stop transactions.
Task<bool> store_outcome(ControllerChannel& controller, DeletionChange change) {
  const auto stored = co_await change_deletions(controller, std::move(change));
  co_return stored || stored.error().is_final;
}

}  // namespace

Task<LinkResult<DeletionOutcome>> commit_deletion_change(Links& calls, DeletionChange change) {
  const auto outcome = co_await change_deletions(calls.controller(), std::move(change));
  if (!outcome) co_return outcome;
  const auto applied =
      co_await calls.catch_up(outcome->metadata_end, calls.shard().clock().now() + std::chrono::seconds{30});
  if (!applied) co_return applied.error();
  co_return outcome;
}

Task<std::vector<ReturnPlan>> survey_deletions(Links& calls, const std::vector<DeletionNote>& notes, bool prepares) {
  std::vector<ReturnPlan> plans = co_await plan_returns(calls, notes, prepares, true);
  if (!prepares || std::ranges::any_of(plans, &ReturnPlan::is_fetching)) co_return plans;
  std::map<NodeId, std::vector<KeptJoin>> joins;
  for (ReturnPlan& plan : plans)
    for (KeptJoin& join : plan.joins) joins[NodeId{join.target.broker}].push_back(std::move(join));
  if (joins.empty()) co_return plans;
  std::set<Uuid> running;
  TaskGroup asking;
  for (auto& [broker, own] : joins)
    asking.spawn("ask for joins", join_on_broker(calls, broker, std::move(own), running));
  co_await asking.close();
  if (running.empty()) co_return co_await plan_returns(calls, notes, true, false);
  for (ReturnPlan& plan : plans) plan.is_fetching = running.contains(plan.wanted.id);
  co_return plans;
}

void connect_deletions(const Services& services, BrokerServices& broker) {
  broker.transactions.store_outcome = [&services](std::vector<Uuid> notes, ProducerId producer, bool is_commit) {
    return store_outcome(services.get<NodeServices>().controller,
                         {.ended = std::move(notes), .producer_id = producer.value, .is_commit = is_commit});
  };
  // Twice the limit, because a log also has indexes and records that wait for retention.
  broker.replica_manager.remains().limit_of_tenant =
      [&services](std::string_view prefix) -> std::optional<std::int64_t> {
    const TenantSet* const tenants = services.tenants == nullptr ? nullptr : services.tenants->current();
    const auto tenant = tenants == nullptr ? nullptr : tenants->owner_of(prefix);
    if (!tenant || !tenant->settings().limits.stored_bytes) return std::nullopt;
    return 2 * std::min(*tenant->settings().limits.stored_bytes, INT64_MAX / 2);
  };
}

}  // namespace muir::server
