#include "server/broker/tiering/tiering.h"

#include <utility>

#include <fmt/format.h>

#include "server/metadata/state/deletions.h"
#include "server/replica/directories/log_config_of.h"
#include "server/replica/encryption/shared_keys.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

bool may_have_remote_segments(const MetadataImage& image, const TopicImage& topic) {
  const std::string name(topic.name.name);
  return can_be_tiered(topic.name.view()) && (has_topic_setting(image, name, "remote.storage.enable") ||
                                              has_topic_setting(image, name, "remote.log.delete.on.disable"));
}

// Adds the transactions that were aborted in the local log.  Returns false if some of it was deleted meanwhile.
Task<bool> add_local_aborts(Partition& partition, StoredRecords& stored) {
  const auto log = partition.shared_log();
  const Offset from = *stored.later_markers;
  if (log->gaps().lack_first_producers()) co_return false;
  const auto local = co_await log->reader().aborted_transactions(from, stored.aborted_bound);
  if (!local) co_await partition.recopier().rebuild_transaction_index();
  if (!local || log != partition.shared_log() || from < log->tiering().local_start_offset()) co_return false;
  stored.aborted.insert(stored.aborted.end(), local->begin(), local->end());
  co_return true;
}

}  // namespace

Tiering::Tiering(TieringDependencies dependencies, TieringSettings settings, const NodeDialer& dialer)
    : context_(std::move(dependencies), std::move(settings)),
      metadata_(context_, dialer),
      rebuilder_(context_, metadata_, dialer),
      state_(context_, dialer) {}

void Tiering::reconfigure(const BrokerConfig& config) {
  if (auto settings = TieringSettings::from(config)) context_.settings = std::move(*settings);
  uploader_.apply_settings();
  fetches_.apply_settings();
}

void Tiering::start() { context_.tasks.spawn("tiered storage", run_rounds()); }

void Tiering::stop() {
  context_.is_stopping = true;
  if (shared_keys() != nullptr) shared_keys()->stop();
  context_.broker.store->cancel();
  context_.pauses.stop();
  metadata_.close();
  rebuilder_.close();
  state_.close();
}

Task<void> Tiering::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  context_.broker.owned->set_claim(StoreClaim::of(*image));
  std::vector<Uuid> changed(changes.changed_topics.begin(), changes.changed_topics.end());
  for (const auto& [id, name] : changed_deletions(changes))
    if (!has_deletion(*image, id) && image->topics.find(id) == nullptr) sweeper_.note_deletion(id);
  for (const Uuid& id : topics_gone_for_good(*image, changes)) state_.note_deletion(id);
  for (const auto& [id, name] : changes.deleted_topics) changed.push_back(id);
  for (const ConfigResource& resource : changes.configs) {
    const TopicImage* const topic = image->topics.find(StoredTopicView(resource.name));
    if (resource.type == ConfigResourceType::TOPIC && topic != nullptr) changed.push_back(topic->id);
  }
  if (changes.is_snapshot) {
    for (const auto& [id, replicas] : topics_) changed.push_back(id);
    for (const auto& [id, topic] : image->topics.by_id()) changed.push_back(id);
  }
  TurnBudget budget;
  for (const Uuid& id : changed) {
    if (budget.is_spent(2)) co_await budget.next();
    follow_topic(*image, id);
  }
}

// A topic stays until its deletion: remote.log.delete.on.disable may be removed before the segments are deleted.
void Tiering::follow_topic(const MetadataImage& image, const Uuid& topic_id) {
  const TopicImage* const topic = image.topics.find(topic_id);
  if (!topics_.contains(topic_id) && (topic == nullptr || !may_have_remote_segments(image, *topic))) return;
  if (topic == nullptr) {
    sweeper_.note_deletion(topic_id);
    for (const auto& [index, replica] : topics_.at(topic_id)) {
      if (replica->is_leader.exchange(false)) sweeper_.note_last_leader(replica->partition);
      for (const Job job : {Job::tiered_upload, Job::tiered_gap, Job::tiered_lag})
        troubles().clear(job, subject_of(replica->partition));
    }
    topics_.erase(topic_id);
    return;
  }
  const std::string original = origin_of(image, topic_id).name;
  sweeper_.note_return(topic_id);
  auto& replicas = topics_[topic_id];
  for (const auto& entry : topic->partitions) {
    const PartitionId index = entry.first;
    const PartitionRegistration& registration = *topic->partition(index);
    const bool is_hosted = contains(registration.replicas, context_.settings.self);
    if (!is_hosted && !replicas.contains(index)) continue;
    ReplicaPtr& replica = replicas[index];
    if (!replica)
      replica = std::make_shared<TieredReplica>(
          storage::RemotePartition{original.empty() ? topic->name.name : original, topic_id, index});
    replica->is_leader = registration.leader == context_.settings.self;
    if (!replica->is_leader)
      for (const Job job : {Job::tiered_upload, Job::tiered_lag}) troubles().clear(job, subject_of(replica->partition));
    if (!is_hosted) replicas.erase(index);
  }
}

Task<void> Tiering::run_rounds() {
  for (bool is_running = true; is_running;) {
    const bool has_topic = co_await metadata_.ensure_topic();
    if (has_topic) co_await begin_round();
    const auto pause = has_topic ? context_.settings.task_interval : context_.settings.retry_backoff;
    is_running = co_await context_.pauses.sleep(pause);
  }
}

Task<void> Tiering::begin_round() {
  const Instant began = context_.now();
  std::erase_if(context_.figures.counts, [this](const auto& entry) {
    return context_.image().topics.find(StoredTopicView(entry.first)) == nullptr;
  });
  context_.tasks.spawn("check the owner of the store", watch_.check_owner());
  context_.tasks.spawn("upload the state", state_.upload_if_due());
  if (context_.is_owner) sweeper_.begin_round(began);
  std::vector<ReplicaPtr> all;
  for (const auto& [id, replicas] : topics_)
    for (const auto& [index, replica] : replicas) all.push_back(replica);
  for (const ReplicaPtr& replica : all) {
    co_await YieldToLoop();
    if (!replica->is_updating && !context_.is_stopping) context_.tasks.spawn("tiered replica", tend(replica, began));
  }
}

// Uploads and deletions run on their own, so that the lag is reported while they hang.
Task<void> Tiering::tend(ReplicaPtr replica, Instant began) {
  replica->is_updating = true;
  const PartitionKey key = key_of(replica->partition);
  bool is_read = co_await metadata_.catch_up(key, began);
  const auto interval = context_.settings.task_interval;
  for (Backoff backoff(context_.settings.retry_backoff, interval); !is_read && backoff.length() < interval / 2;) {
    const auto pause = backoff.next();
    const bool is_running = co_await context_.pauses.sleep(pause);
    if (is_running) is_read = co_await metadata_.catch_up(key, context_.now() - pause / 2);
  }
  co_await YieldToLoop();  // Many replicas may have waited for the same read.
  auto view = co_await replica->update(context_, metadata_, true);
  replica->is_updating = false;
  if (!is_read || !view || context_.is_stopping) co_return;
  report_gap(*replica, *view);
  report_lag(*replica, *view);
  replica->follow_removals(context_, *view);
  if (view->seen_end < view->freeable_end && !replica->is_freeing && may_free(*replica))
    context_.tasks.spawn("free local segments", watch_.free_segments(replica, *view));
  if (!view->next_upload_bytes || !context_.is_owner)
    troubles().clear(Job::tiered_upload, subject_of(replica->partition));
  if (view->is_leader && view->next_upload_bytes && watch_.has_problem() && !context_.is_owner)
    context_.count(replica->partition.topic, &TieringCounts::copy_errors);
  if (!view->is_leader || !context_.is_owner) co_return;
  if (view->next_upload_bytes && !replica->is_uploading) context_.tasks.spawn("upload", uploader_.run(replica));
  co_await remover_.expire(replica, std::move(*view));
}

// Nobody finds a remote segment without its record in the metadata topic.  So local copies stay until the controller
// has given that topic as many replicas as this partition has on brokers that run.
bool Tiering::may_free(TieredReplica& replica) {
  constexpr std::size_t kListReplicasMax = 3;
  constexpr std::chrono::minutes kUsualWaitMax{2};
  const PartitionKey key = key_of(replica.partition);
  const PartitionRegistration* const own = context_.image().topics.find(key.topic_id, key.partition);
  const PartitionRegistration* const list = metadata_.registration_of(key);
  if (own == nullptr || list == nullptr) return false;
  const auto runs = [&](NodeId id) {
    const BrokerRegistration* const broker = context_.image().cluster.broker(id);
    return broker != nullptr && !broker->is_fenced && !contains(own->adding_replicas, id);
  };
  const auto wanted = std::min<std::size_t>(std::ranges::count_if(own->replicas, runs), kListReplicasMax);
  if (list->replicas.size() - list->adding_replicas.size() >= wanted) {
    replica.awaits_list_since.reset();
    return true;
  }
  if (!replica.awaits_list_since) replica.awaits_list_since = context_.now();
  if (*replica.awaits_list_since + kUsualWaitMax <= context_.now())
    context_.warn(Job::tiered_metadata, "Kept local segments", replica.partition,
                  "__remote_log_metadata has fewer replicas than this topic");
  return false;
}

// An upload may be delayed on purpose (KIP-1241).  If only a size limits that, no time is too long.
void Tiering::report_lag(const TieredReplica& replica, const ReplicaView& view) {
  const storage::LogConfig& config = view.config;
  const bool is_delayed = config.remote_copy_lag_ms != 0 && config.remote_copy_lag_bytes != 0;
  const bool has_bound = replica.is_leader && config.uploads_segments &&
                         !(is_delayed && config.remote_copy_lag_ms < 0 && config.remote_copy_lag_bytes > 0);
  const std::int64_t delay_ms = is_delayed ? std::max<std::int64_t>(config.remote_copy_lag_ms, 0) : 0;
  const std::int64_t bound_ms = (2 * context_.settings.roll_time + context_.settings.state_interval()).count();
  troubles().set(Job::tiered_lag, subject_of(view.partition),
                 has_bound && view.upload_wait_ms - delay_ms > bound_ms
                     ? fmt::format("a record has waited for its upload for {} s", view.upload_wait_ms / 1000)
                     : "");
}

void Tiering::report_gap(const TieredReplica& replica, const ReplicaView& view) {
  const storage::RemoteSegments* const segments = metadata_.segments_of(key_of(view.partition));
  const auto gap =
      segments != nullptr && view.is_leader ? storage::first_unlisted_offset(*segments, view.history) : std::nullopt;
  if (gap) {
    context_.warn(Job::tiered_gap, "The remote log metadata lacks segments", view.partition,
                  "__remote_log_metadata has no segment with offset " + std::to_string(gap->value));
  } else if (!replica.lacks_objects || view.freeable_end <= view.seen_end) {
    troubles().clear(Job::tiered_gap, subject_of(view.partition));
  }
}

KeptStore Tiering::kept_store(storage::Disk& disk) {
  return {this,
          [this, &disk](KeptFetch fetch, Instant deadline) { return kept_.fetch(disk, std::move(fetch), deadline); }};
}

TieringFigures Tiering::figures() const {
  TieringFigures figures = context_.figures;
  for (const auto& [id, replicas] : topics_) {
    for (const auto& [index, replica] : replicas) {
      if (!replica->is_leader) continue;
      figures.counts.try_emplace(replica->partition.topic);
      figures.levels.emplace(replica->partition.topic, replica->levels);
    }
  }
  return figures;
}

Task<Result<RemoteRead>> Tiering::read(Partition& partition, PartitionFetch fetch, Offset upper_bound,
                                       bool reads_committed) {
  ReplicaView view = ReplicaView::of(partition);
  const std::uint64_t truncations = view.truncations;
  const RemoteQuery query{fetch.fetch_offset, upper_bound, fetch.bytes_max, fetch.at_least_one_batch, reads_committed};
  const auto read_there = [&] { return fetches_.read(std::move(view), query, fetch.remote_wait); };
  auto stored = co_await call(context_.shard, read_there);
  if (!stored) co_return stored.error();
  bool is_valid = true;
  if (stored->later_markers) is_valid = co_await add_local_aborts(partition, *stored);
  if (!is_valid || partition.log().tiering().truncations() != truncations) co_return RemoteRead();
  RemoteRead found{std::move(stored->records), {}, stored->continues_at};
  for (const storage::AbortedTxn& txn : stored->aborted) found.aborted.push_back({txn.producer_id, txn.first_offset});
  co_return found;
}

Task<RemoteFetches::FoundOffset> Tiering::offset_for(Partition& partition, std::int64_t timestamp, LookupTime time) {
  ReplicaView view = ReplicaView::of(partition);
  const auto find_there = [&] { return fetches_.find(std::move(view), timestamp, time); };
  co_return co_await call(context_.shard, find_there);
}

Task<Result<OwnedBytes>> Tiering::first_producers(Partition& partition) {
  ReplicaView view = ReplicaView::of(partition);
  const auto read_there = [&] { return rebuilder_.first_producers(std::move(view)); };
  co_return co_await call(context_.shard, read_there);
}

Task<void> Tiering::rebuild_follower(Partition& partition, Offset leader_log_start) {
  ReplicaView view = ReplicaView::of(partition);
  const auto rebuild_there = [&] { return rebuilder_.rebuild(std::move(view), leader_log_start); };
  co_await call(context_.shard, rebuild_there);
}

}  // namespace muir::server
