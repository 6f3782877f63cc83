#include "server/broker/deletions/undeletion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/kraft/channel/deletion_changes.h"
#include "server/kraft/channel/node_services.h"
#include "server/replica/partitions/remains_keeper.h"
#include "server/replica/partitions/replica_manager.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

struct KeptSurvey {
  std::map<Uuid, std::vector<KeptLog>> logs;
  std::set<NodeId> responding;
};

Task<void> survey_broker(Links& calls, NodeId broker, std::int64_t epoch, const KeptLogsQuery& query,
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

// The same for removed records.  A partition may have lost none.  Replicas with the same range return together, so that
// they can repair each other.
bool choose_records(const DeletionNote::Partition& partition, std::vector<KeptLog>& logs,
                    const std::set<NodeId>& responding) {
  const auto responds = [&](NodeId node) { return responding.contains(node); };
  if (logs.empty())
    return std::ranges::any_of(partition.in_sync, responds) || std::ranges::all_of(partition.replicas, responds);

  std::ranges::stable_sort(logs, std::greater(), [](const KeptLog& log) {
    return std::tuple(log.end, -log.start, log.is_whole, log.aborted.has_value());
  });
  const KeptLog best = logs.front();
  // A replica that has come later, to this broker or this disk, may lack older records.  One that has been there has
  // all of them, even if a follower that lagged begins earlier.
  const bool has_come = !contains(partition.replicas, NodeId{best.broker});
  const bool has_all = std::ranges::none_of(logs, [&](const KeptLog& log) {
    return (has_come || log.broker == best.broker) && log.is_whole && log.start < std::min(log.end, best.start);
  });
  std::set<std::int32_t> brokers;
  std::vector<KeptLog> same;
  for (const KeptLog& log : logs) {
    const bool is_same = log.is_whole && best.is_whole && log.start == best.start && log.end == best.end;
    if ((same.empty() || (is_same && same.size() < partition.replicas.size())) && brokers.insert(log.broker).second)
      same.push_back(log);
  }
  logs = std::move(same);
  return best.is_whole && has_all;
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

ReturnPlan plan_return(const DeletionNote& note, const std::vector<KeptLog>& logs, const std::set<NodeId>& responding) {
  constexpr std::size_t kNamedMax = 20;
  ReturnPlan plan{{.id = note.id}};
  std::map<std::int64_t, std::vector<KeptLog>> by_partition;
  for (const KeptLog& log : logs) by_partition[log.partition].push_back(log);
  std::vector<std::int64_t> incomplete;
  bool lacks_broker = false;
  for (const DeletionNote::Partition& partition : note.partitions) {
    const std::int64_t index = std::ssize(plan.wanted.in_sync);
    std::vector<KeptLog>& chosen = plan.wanted.in_sync.emplace_back(std::move(by_partition[index]));
    const auto rank = [&](const KeptLog& log) { return std::ranges::find(partition.replicas, NodeId{log.broker}); };
    std::ranges::stable_sort(chosen, {}, rank);
    if (!note.is_of_records())
      std::erase_if(chosen, [&](const KeptLog& log) { return rank(log) == partition.replicas.end(); });
    const bool is_fetching = std::ranges::any_of(chosen, &KeptLog::is_fetching);
    const bool is_complete =
        note.is_of_records() ? choose_records(partition, chosen, responding) : choose_logs(partition, chosen);
    if (!chosen.empty()) plan.offset_count += chosen.front().end - chosen.front().start;
    if (is_complete) continue;
    incomplete.push_back(index);
    plan.is_fetching |= is_fetching;
    lacks_broker |= !std::ranges::all_of(partition.replicas, [&](NodeId node) { return responding.contains(node); });
  }
  if (incomplete.empty()) return plan;
  plan.problem = fmt::format(
      "records may be missing in partition {}{} ({})",
      fmt::join(std::span(incomplete).first(std::min(incomplete.size(), kNamedMax)), ", "),
      incomplete.size() > kNamedMax ? ", ..." : "",
      lacks_broker ? "one of their brokers does not respond" : "the brokers no longer have all their files");
  return plan;
}

Task<std::vector<ReturnPlan>> survey_deletions(Links& calls, const std::vector<DeletionNote>& notes, bool prepares) {
  KeptLogsQuery query{.prepares = prepares};
  for (const DeletionNote& note : notes) query.ids.push_back(note.id);
  KeptSurvey survey;
  const MetadataImagePtr image = calls.image();
  TaskGroup asking;
  for (const auto& [id, broker] : image->cluster.brokers())
    if (broker->is_active()) asking.spawn("ask for kept logs", survey_broker(calls, id, broker->epoch, query, survey));
  co_await asking.close();
  std::vector<ReturnPlan> plans;
  plans.reserve(notes.size());
  for (const DeletionNote& note : notes) plans.push_back(plan_return(note, survey.logs[note.id], survey.responding));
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
