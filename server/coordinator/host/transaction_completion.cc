#include <algorithm>

#include "server/coordinator/host/coordinator_measures.h"
#include "server/coordinator/host/record_cost.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/metadata/state/deletions.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/troubles.h"
#include "wire/base/backoff.h"

// How the coordinator completes a prepared transaction.
namespace muir::server {
namespace {

using wire::ErrorCode;

// The pause before a failed step is repeated.  It doubles with each failure.
constexpr std::chrono::milliseconds kCompletionPauseMin{5};
constexpr std::chrono::milliseconds kCompletionPauseMax{500};

// Returns whether the error is expected while leaders change.
bool is_transient(ErrorCode error) {
  return error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::LEADER_NOT_AVAILABLE ||
         error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION || error == ErrorCode::NETWORK_EXCEPTION;
}

void log_failed_marker(const PreparedTransaction& prepared, const TopicPartition& partition, ErrorCode error) {
  thread_local LogRateLimiter limiter;
  if (is_transient(error) || !limiter.admits(Shard::current()->clock().now())) return;
  log_warn("Failed to write a transaction marker, will retry", field("transactional_id", prepared.transactional_id),
           field("topic", partition.topic), field("partition", partition.index), field("error", name(error)),
           field("not_logged_before", limiter.left_out()));
}

void report_unmarked(const PreparedTransaction& prepared, const PartitionSet& unmarked) {
  constexpr std::size_t kIdBytesMax = 200;
  const std::string id = prepared.transactional_id.substr(0, kIdBytesMax);
  if (unmarked.empty()) return troubles().clear(Job::transaction_markers, id);
  troubles().report(Job::transaction_markers, id,
                    fmt::format("{}-{} has no marker", unmarked.begin()->topic, unmarked.begin()->index));
}

bool exists_in(const MetadataImage& image, const TopicPartition& partition) {
  const TopicImage* const topic = image.topics.find(StoredTopicView(partition.topic));
  return topic != nullptr && topic->partition(PartitionId{partition.index}) != nullptr;
}

bool lacks_a_leader(const MetadataImage& image, const PartitionSet& partitions) {
  return std::ranges::any_of(partitions, [&image](const TopicPartition& one) {
    const TopicImage* const topic = image.topics.find(StoredTopicView(one.topic));
    const PartitionRegistration* const partition =
        topic == nullptr ? nullptr : topic->partition(PartitionId{one.index});
    return partition != nullptr && !partition->has_leader();
  });
}

Task<bool> await_decision(StateMachinePartition& hosted) {
  StateMachinePartition::Decide nothing = [](Moment, Effects&) {};
  const ErrorCode error = co_await hosted.execute(std::move(nothing));
  co_return error == ErrorCode::NONE;
}

Task<ProducerGrant> record_completion(StateMachinePartition& hosted, TransactionMachine& machine,
                                      const PreparedTransaction& prepared, TransactionMachine::FreshId fresh_id) {
  const auto event =
      prepared.metadata.is_commit() ? CoordinatorEvent::committed_transactions : CoordinatorEvent::aborted_transactions;
  ProducerGrant grant;
  StateMachinePartition::Decide decide = [&](Moment now, Effects& effects) {
    grant = machine.complete(prepared, fresh_id, now, effects);
    if (!effects.records.empty()) effects.count(event);
  };
  const ErrorCode error = co_await hosted.execute(std::move(decide));
  co_return error == ErrorCode::NONE ? grant : ProducerGrant{error};
}

}  // namespace

void TransactionCoordinator::start_completions(StateMachinePartition& hosted) {
  for (PreparedTransaction& prepared : machine_of(hosted).take_prepared())
    here().completing.spawn("complete", complete(hosted.shared_from_this(), std::move(prepared)));
}

// No marker is written before the decision is committed: a coordinator without it could decide otherwise.
Task<void> TransactionCoordinator::complete(HostedPtr hosted, PreparedTransaction prepared) {
  const Grant record = [&](TransactionMachine::FreshId id) {
    return record_completion(*hosted, machine_of(*hosted), prepared, id);
  };
  PartitionSet unmarked = prepared.metadata.partitions;
  bool is_decided = false;
  MetadataImagePtr newest;
  CoordinatorMetrics* const metrics = coordinator_metrics(CoordinatorKind::transaction);
  const CoordinatorFlag completing(metrics, CoordinatorLevel::completions, true);
  CoordinatorFlag without_leader(metrics, CoordinatorLevel::markers_without_leader, false);
  CoordinatorFlag unstored(metrics, CoordinatorLevel::unstored_completions, false);
  const Clock& clock = Shard::current()->clock();
  const Instant late_at = clock.now() + kCompletionPauseMax;
  for (Backoff backoff(kCompletionPauseMin, kCompletionPauseMax); hosted->is_active();) {
    if (!is_decided) is_decided = co_await await_decision(*hosted);
    if (!machine_of(*hosted).is_current(prepared)) unmarked.clear();  // A reversed link has replaced it.
    if (is_decided && !unmarked.empty()) co_await write_markers(*hosted, prepared, unmarked, newest);
    if (late_at <= clock.now()) report_unmarked(prepared, unmarked);
    without_leader.set(!unmarked.empty() && lacks_a_leader(*dependencies_.metadata.image(), unmarked));
    bool is_done = is_decided && unmarked.empty();
    if (!newest || newest->last_offset < dependencies_.metadata.image()->last_offset)
      newest = dependencies_.metadata.image();
    if (is_done && has_deletions(*newest)) is_done = co_await note_outcome(prepared.metadata, newest);
    if (is_done) {
      const ProducerGrant recorded = co_await with_fresh_id(record);
      if (recorded.error == ErrorCode::NONE) co_return;
      unstored.set(true);
    }
    const bool is_running = co_await here().pauses.sleep(backoff.next());
    if (!is_running) co_return;
  }
}

// Removes from `unmarked` the partitions that have their marker now, and those that were deleted.
Task<void> TransactionCoordinator::write_markers(StateMachinePartition& hosted, const PreparedTransaction& prepared,
                                                 PartitionSet& unmarked, MetadataImagePtr& newest) {
  const TransactionMetadata& metadata = prepared.metadata;
  const TransactionMarker marker{metadata.producer, metadata.is_commit(), hosted.leader_epoch(),
                                 metadata.client_version, tenant_prefix_in(prepared.transactional_id)};
  const auto errors = co_await here().channels.write_markers(dependencies_.metadata.image(), marker, unmarked);
  unmarked.clear();
  for (const auto& [partition, error] : errors) {
    if (error == ErrorCode::NONE) continue;
    unmarked.insert(unmarked.end(), partition);
    log_failed_marker(prepared, partition, error);
  }
  if (unmarked.empty()) co_return;
  // The image of this shard may be older than the transaction, so it cannot show that a topic was deleted.
  const auto read_newest = [this] { return newest_image(); };
  newest = co_await call(*dependencies_.replicas.shards().front(), read_newest);
  std::erase_if(unmarked, [&](const TopicPartition& partition) { return !exists_in(*newest, partition); });
  machine_of(hosted).set_unmarked(prepared, unmarked);
}

// The marker has missed a topic that was deleted during the transaction.  Its leader writes one if the topic returns.
Task<bool> TransactionCoordinator::note_outcome(const TransactionMetadata& metadata, MetadataImagePtr image) {
  constexpr std::int64_t kClockSkewMsMax = 600'000;
  std::vector<Uuid> notes;
  std::string_view last;
  for (const TopicPartition& partition : metadata.partitions) {
    if (std::exchange(last, partition.topic) == partition.topic) continue;
    for (const DeletionEntry& entry : deletions_of(*image, partition.topic)) {
      if (entry.is_of_records || metadata.start_ms > entry.time_ms + kClockSkewMsMax) continue;
      const auto note = find_deletion(*image, entry.id);
      if (note && !note->commits.contains(metadata.producer.id.value)) notes.push_back(entry.id);
    }
  }
  if (notes.empty() || !store_outcome) co_return true;
  co_return co_await store_outcome(std::move(notes), metadata.producer.id, metadata.is_commit());
}

}  // namespace muir::server
