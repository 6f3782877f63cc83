#include "server/replica/replica_manager.h"

#include <algorithm>
#include <set>

#include "server/metadata/image/changed_partitions.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/state_catalog.h"
#include "server/metadata/state/system_topics.h"
#include "server/replica/cleaning/log_cleaner.h"
#include "server/replica/directories/log_config_of.h"
#include "server/replica/directories/storage_wait.h"
#include "server/replica/follower_fetchers.h"
#include "server/replica/partitions/returned_replicas.h"
#include "server/replica/repair/remains_keeper.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::size_t kLogsOpenedAtOnce = 16;

// What it takes to look at a topic and its settings.
constexpr std::size_t kTopicMicroseconds = 4;

// What holds for topics without settings of their own.  To work it out takes 50 microseconds.
const TopicConfig& defaults_of(const BrokerConfigPtr& broker) {
  thread_local BrokerConfigPtr known;
  thread_local TopicConfig defaults;
  if (known != broker) {
    defaults = TopicConfig::resolve({}, *broker);
    known = broker;
  }
  return defaults;
}

Replicas replicas_on_offline_dirs(const ClusterImage& cluster, const PartitionRegistration& partition) {
  Replicas offline;
  for (const NodeId id : partition.replicas) {
    const BrokerRegistration* const broker = cluster.broker(id);
    if (broker != nullptr && !broker->has_online_dir(partition.directory_of(id))) offline.push_back(id);
  }
  return offline;
}

ThrottledRoles throttled_roles(const TopicConfig& topic, PartitionId partition, NodeId self) {
  return {names_replica(topic.leader_replication_throttled_replicas, partition, self),
          names_replica(topic.follower_replication_throttled_replicas, partition, self)};
}

// A copy follows the log start of its source instead of its retention settings.  Local retention still applies.
storage::LogConfig log_config_in(const MetadataImage& image, const TopicImage* topic, const TopicConfig& config,
                                 const BrokerConfig& broker) {
  storage::LogConfig log = log_config_of(config, broker);
  log.is_copy = topic != nullptr && find_copy(image, topic->id).has_value();
  log.is_closed = topic != nullptr && is_marked(image, topic->id, TopicMark::closed);
  if (topic != nullptr) add_former_defaults(image, *topic, broker.node_id, log);
  if (topic != nullptr) add_deletion_settings(image, topic->id, log);
  const bool is_in_drill = topic != nullptr && is_marked(image, topic->id, TopicMark::drill);
  if (log.is_copy || is_in_drill) log.retention_bytes = log.retention_ms = -1;
  if (is_in_drill) {  // A truncation has to restore the copy.
    log.is_protected = true;
    log.uploads_segments = false;
    log.min_compaction_lag_ms = INT64_MAX / 2;
  }
  // A full disk drains only if uploads can still be recorded.  A new segment would need space too.
  const SystemTopic* const system = topic == nullptr ? nullptr : find_guarded_topic(topic->name.name);
  log.reserves_space = system != nullptr && system->owner == SystemTopic::Owner::tiering;
  if (log.reserves_space && log.retention_ms < 0) log.segment_ms = INT64_MAX;
  return log;
}

// A replica that may be in an offline directory is not created.  The controller knows of that directory.
bool has_failed_to_create_log(const ReplicaChange& change) {
  return change.open_error && change.open_error != ReplicaErrc::kafka_storage_error;
}

std::shared_ptr<const DeletionNote> shared_note(const MetadataImage& image, const Uuid& id) {
  auto note = find_deletion(image, id);
  return note ? std::make_shared<const DeletionNote>(std::move(*note)) : nullptr;
}

void warn_of_missing_store(const TopicImage& topic) {
  log_warn("A topic is tiered, but this broker has no store: it neither uploads nor reads remote records",
           field("topic", topic.name.name));
}

}  // namespace

ReplicaManager::ReplicaManager(Shard& shard, HostedReplicas& replicas, LogManager& logs, Pool& pool,
                               BrokerConfigPtr config, const std::shared_ptr<const NodeSecurity>& security,
                               ReplicaManagerEvents events)
    : shard_(shard),
      replicas_(replicas),
      logs_(logs),
      pool_(pool),
      config_(std::move(config)),
      events_(std::move(events)),
      moves_(shard_, replicas_, logs_, pool_, moves_host()),
      withdrawals_(shard_, replicas_, logs_, events_.assign_to_dir),
      image_(std::make_shared<const MetadataImage>()),
      restores_(logs_, pool_, [this] { shard_.tasks().spawn("host a restored log", create_missing_logs()); }),
      checkpoints_(replicas_, logs_),
      cleaner_(std::make_unique<LogCleaner>(shard, replicas, logs, pool, config_)),
      remains_(std::make_unique<RemainsKeeper>(*config_, logs, pool)),
      fetcher_settings_(LeaderFetcher::Settings::from(*config_)) {
  for (Shard* const home : replicas_.shards())
    fetchers_.push_back(
        std::make_unique<FollowerFetchers>(*home, fetchers_, pool_, liveness_, fetcher_settings_, security));
  for (Shard* const home : replicas_.shards()) periodic_.push_back(std::make_unique<Periodic>(*home));
  periodic_.push_back(std::make_unique<Periodic>(shard_));
  set_rates();
  logs_.on_checkpoint_failure = [this](const std::string& dir) {
    shard_.tasks().spawn("report a failed log directory", handle_dir_failure(dir));
  };
}

void ReplicaManager::set_rates() {
  moves_.set_bytes_per_second(config_->replica_alter_log_dirs_io_max_bytes_per_second);
  quotas_.leader.set_bytes_per_second(config_->leader_replication_throttled_rate);
  quotas_.follower.set_bytes_per_second(config_->follower_replication_throttled_rate);
}

LogDirMovesHost ReplicaManager::moves_host() {
  LogDirMovesHost host;
  host.assign = [this](PartitionKey key, Uuid directory) { return events_.assign_to_dir(key, directory); };
  host.write_log_offsets = [this] { return checkpoints_.write_log_offsets(); };
  host.drop_cleaner_checkpoint = [this](std::string dir, storage::PartitionName name) {
    return cleaner_->drop_checkpoint(std::move(dir), std::move(name));
  };
  host.dir_failed = [this](std::string dir) { return handle_dir_failure(std::move(dir)); };
  return host;
}

Task<Result<void>> ReplicaManager::alter_log_dir(StoredTopic topic, PartitionId partition, std::string dir) {
  const auto turn = co_await changes_.turn();
  TopicIdPartition id{{kZeroUuid, partition}, topic};
  if (const TopicImage* const known = image_->topics.find(topic.view())) id.key.topic_id = known->id;
  const auto altered = co_await moves_.alter(std::move(id), std::move(dir));
  co_return altered;
}

ReplicaManager::~ReplicaManager() = default;

TopicConfig ReplicaManager::topic_config(const MetadataImage& image, StoredTopicView topic) const {
  const ConfigMap& own = image.configs.of({ConfigResourceType::TOPIC, std::string(topic.name)});
  const SystemTopic* const system = find_guarded_topic(topic.name);
  const bool is_synced = is_synced_log(topic.name);
  if (own.empty() && system == nullptr && !is_synced) return defaults_of(config_);
  TopicConfig config = TopicConfig::resolve(own, *config_);
  config.remote_storage_enable &= can_be_tiered(topic);
  if (is_synced) config.flush_messages = 1;
  if (system == nullptr) return config;
  // A controller of Apache Kafka accepts any policy.
  config.cleanup_compact = system->is_compacted;
  config.cleanup_delete = !system->is_compacted;
  if (system->owner == SystemTopic::Owner::tiering) {
    // Replicas delete their segments because of these records, so no default may remove them.
    if (!own.contains("retention.bytes")) config.retention_bytes = -1;
    if (!own.contains("retention.ms")) config.retention_ms = std::chrono::milliseconds{-1};
    config.max_message_bytes = std::max(config.max_message_bytes, 1 << 20);
  }
  return config;
}

Task<Result<void>> ReplicaManager::load(MetadataImagePtr image) {
  LogLoadPlan plan;
  plan.is_assigned_here = [&](const PartitionKey& key) {
    const auto* registration = image->topics.find(key.topic_id, key.partition);
    return registration != nullptr ? contains(registration->replicas, config_->node_id)
                                   : has_deletion(*image, key.topic_id);
  };
  plan.directory_of = [&](const PartitionKey& key) {
    const auto* registration = image->topics.find(key.topic_id, key.partition);
    return registration == nullptr ? kLostDirectory : registration->directory_of(config_->node_id);
  };
  plan.config_of = [&](const std::string& topic) {
    const StoredTopicView name(topic);
    return log_config_in(*image, image->topics.find(name), topic_config(*image, name), *config_);
  };
  plan.loaded = [](const std::string& dir, const std::string& partition, std::size_t done, std::size_t total) {
    log_debug("Loaded log", field("dir", dir), field("partition", partition), field("done", done), field("of", total));
  };
  plan.is_replicated = [&](const PartitionKey& key) {
    const auto* registration = image->topics.find(key.topic_id, key.partition);
    if (registration != nullptr) return registration->replicas.size() > 1;
    const auto note = find_deletion(*image, key.topic_id);
    return note && key.partition.value < std::ssize(note->partitions) &&
           note->partitions[static_cast<std::size_t>(key.partition.value)].replicas.size() > 1;
  };
  plan.topic_id_of = [&](const std::string& name) {
    const TopicImage* const topic = image->topics.find(StoredTopicView(name));
    return topic != nullptr ? topic->id : kZeroUuid;
  };
  plan.adjust_config = [&](const Uuid& id, storage::LogConfig& config) { add_deletion_settings(*image, id, config); };
  // This broker has missed a deletion, and perhaps the return under another name.
  const auto kept_as = [&](const Uuid& id, const std::string& name) {
    const auto note = plan.topic_id_of(name) == id ? std::nullopt : find_deletion(*image, id);
    return note ? note->topic : "";
  };
  plan.has_deletion = [&](const Uuid& id) { return has_deletion(*image, id); };
  const auto withheld = co_await withdrawals_.withhold_incomplete(image, config_->node_id);
  if (!withheld) co_return withheld;
  remains_->follow(image, true);
  co_await remains_->remove_expired();
  const auto load_all = [&] {
    const auto loaded = logs_.load(plan);
    if (loaded) logs_.keep_loaded(kept_as);
    return loaded;
  };
  co_return co_await pool_.run(load_all);
}

Task<void> ReplicaManager::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  const auto turn = co_await changes_.turn();
  if (restores_.has_partition_that_leaves(*image, config_->node_id)) {
    co_await restores_.wait_for_all();
    co_await host_missing_logs();
  }
  const MetadataImagePtr before = std::exchange(image_, image);
  liveness_.set(image);
  remains_->follow(image, false);

  // Removals first: a topic that was created anew under its old name wants the same directory name.
  Changes removals(replicas_.shards().size());
  plan_removals(*before, *image, changes, removals);
  co_await carry_out(removals);

  TurnBudget budget;
  Changes plan(replicas_.shards().size());
  if (changes.is_snapshot) {
    for (const auto& [id, topic] : image->topics.by_id()) {
      if (budget.is_spent(kTopicMicroseconds)) co_await budget.next();
      plan_topic(*before, *image, *topic, plan);
    }
  } else {
    std::set<Uuid> changed = changes.changed_topics;
    for (const Uuid& id : changed_copies(changes)) changed.insert(id);
    for (const Uuid& id : changed) {
      if (budget.is_spent(kTopicMicroseconds)) co_await budget.next();
      if (const TopicImage* topic = image->topics.find(id)) plan_topic(*before, *image, *topic, plan);
    }
  }
  co_await open_logs(plan);
  co_await carry_out(plan);
  co_await resume_moves(plan);
  report_lost_directories(plan);
  co_await reconfigure(*image, &changes);
  if (std::exchange(has_restored_logs_, false)) co_await checkpoints_.write_log_offsets();
  co_await end_interrupted_transactions(replicas_, *image, changes, config_->node_id);
  remains_->follow(image, changes.is_snapshot || !changed_deletions(changes).empty());
}

void ReplicaManager::plan_removals(const MetadataImage& before, const MetadataImage& after,
                                   const MetadataChanges& changes, Changes& plan) {
  std::set<Uuid> deleted;
  for (const auto& [id, name] : changes.deleted_topics) deleted.insert(id);
  if (changes.is_snapshot)
    for (const auto& [id, topic] : before.topics.by_id())
      if (const TopicImage* const now = after.topics.find(id); now == nullptr || now->name != topic->name)
        deleted.insert(id);

  for (const Uuid& id : deleted) {
    const TopicImage* const topic = before.topics.find(id);
    if (topic == nullptr) continue;
    const auto note = shared_note(after, id);
    for (const auto& [partition, registration] : topic->partitions) {
      const PartitionKey key{id, partition};
      hosted_.erase(key);
      plan[replicas_.shard_index(key)].push_back(
          {.kind = ReplicaChange::Kind::remove, .id = {key, topic->name}, .note = note});
    }
  }
}

void ReplicaManager::plan_topic(const MetadataImage& before, const MetadataImage& after, const TopicImage& topic,
                                Changes& plan) {
  const TopicConfig config = topic_config(after, topic.name);
  const storage::LogConfig log_config = log_config_in(after, &topic, config, *config_);
  const bool has_same_mark = log_config.is_copy == find_copy(before, topic.id).has_value();
  const TopicImage* const known = has_same_mark ? before.topics.find(topic.id) : nullptr;
  const auto note = shared_note(after, topic.id);
  for (const auto& [partition, then, now] : changed_partitions(known, topic)) {
    const PartitionKey key{topic.id, partition};
    ReplicaChange change{ReplicaChange::Kind::host, {key, topic.name}, replication_of(*now)};
    if (contains(now->replicas, config_->node_id)) {
      change.registration.offline_replicas = replicas_on_offline_dirs(after.cluster, *now);
      change.registration.has_eligible_leaders = !now->elr.empty();
      change.registration.is_copy = log_config.is_copy;
      change.config = log_config;
      change.min_insync_replicas = config.min_insync_replicas;
      change.throttled = throttled_roles(config, partition, config_->node_id);
      // What was there when we started is not new, although we hear of it for the first time.
      change.is_new = before.topics.find(topic.id, partition) == nullptr && before.last_offset != kNoOffset;
      change.directory = now->directory_of(config_->node_id);
      if (note && uses_kept_log(*note, partition, config_->node_id)) {
        change.note = note;
        change.is_new = false;
      }
    } else {
      hosted_.erase(key);
      change.kind = ReplicaChange::Kind::remote;
    }
    plan[replicas_.shard_index(key)].push_back(std::move(change));
  }
}

Task<void> ReplicaManager::open_log(ReplicaChange& change, Instant deadline) {
  change.log = logs_.take(change.id.key);
  if (!change.log && (change.note || restores_.has(change.id.key))) {
    auto restored = co_await restores_.take(change, deadline);
    if (!restored) {
      change.kind = ReplicaChange::Kind::remote;  // Clients try again.
      topics_without_log_.insert(change.id.key.topic_id);
      co_return;
    }
    if (*restored) change.log = std::move(**restored);
    if (!*restored) change.open_error = restored->error();
    has_restored_logs_ = true;
  }
  if (!change.log && !change.open_error) {
    StorageWait waiting(shard_.clock().now());
    auto created =
        co_await logs_.create(pool_, change.id, change.directory, change.is_new, change.config, first_epoch_of(change));
    if (created)
      change.log = std::move(*created);
    else
      change.open_error = created.error();
  }
  if (has_failed_to_create_log(change)) topics_without_log_.insert(change.id.key.topic_id);
  if (!change.log) co_return;
  change.future = logs_.take_future(change.id.key);
  hosted_.insert(change.id.key);
  if (withdrawals_.is_withheld(change.id.key)) co_return;
  const auto dir = logs_.dir_id(LogManager::dir_of(change.log->log->directory()));
  if (dir && *dir != change.directory && events_.assigned_to_dir) events_.assigned_to_dir(change.id.key, *dir);
}

std::optional<Epoch> ReplicaManager::first_epoch_of(const ReplicaChange& change) const {
  if (change.registration.leader != config_->node_id || change.registration.is_copy) return std::nullopt;
  return change.registration.leader_epoch;
}

Task<void> ReplicaManager::prepare_directories(const std::vector<ReplicaChange*>& changes) {
  std::vector<LogManager::NewReplica> replicas;
  for (const ReplicaChange* change : changes)
    if (change->is_new && !logs_.has_loaded(change->id.key))
      replicas.push_back({change->id, change->directory, first_epoch_of(*change)});
  StorageWait waiting(shard_.clock().now());
  co_await logs_.prepare(pool_, std::move(replicas));
}

Task<void> ReplicaManager::open_those(std::vector<ReplicaChange*>& left, Instant deadline) {
  while (!left.empty()) {
    ReplicaChange& change = *left.back();
    left.pop_back();
    co_await open_log(change, deadline);
  }
}

// A few at once keep the pool's threads busy, and do not need memory for thousands that wait for them.
Task<void> ReplicaManager::open_logs(Changes& plan) {
  std::vector<ReplicaChange*> left;
  for (auto& changes : plan)
    for (ReplicaChange& change : changes)
      if (change.kind == ReplicaChange::Kind::host && !hosted_.contains(change.id.key)) left.push_back(&change);
  co_await prepare_directories(left);
  const Instant deadline = shard_.clock().now() + LogRestores::kPatience;
  TaskGroup opening;
  for (std::size_t i = std::min(left.size(), kLogsOpenedAtOnce); i > 0; --i)
    opening.spawn("open logs", open_those(left, deadline));
  co_await opening.close();
}

Task<void> ReplicaManager::carry_out(Changes& plan) {
  TaskGroup shards;
  for (std::size_t i = 0; i < plan.size(); ++i)
    if (!plan[i].empty()) shards.spawn("apply metadata on a shard", carry_out_on(i, plan[i]));
  co_await shards.close();
}

Task<void> ReplicaManager::carry_out_on(std::size_t shard, std::vector<ReplicaChange>& changes) {
  const PartitionHost host = host_on(shard);
  const auto deleted = co_await call(
      *replicas_.shards()[shard], [&] { return apply_at_home(replicas_.on(shard), host, changes, config_->node_id); });
  for (const DeletedLog& log : deleted)
    logs_.deleted(log.directory, log.renamed_to, shard_.clock().now() + std::chrono::milliseconds(log.delay_ms));
  if (deleted.empty()) co_return;
  std::vector<std::string> directories;
  directories.reserve(deleted.size());
  for (const DeletedLog& log : deleted) directories.push_back(log.directory);
  cleaner_->logs_deleted(std::move(directories));
}

Task<void> ReplicaManager::resume_moves(Changes& plan) {
  for (auto& changes : plan)
    for (ReplicaChange& change : changes)
      if (change.future) co_await moves_.resume(change.id, std::move(*change.future));
}

// A replica whose log could not be created must not stay in the ISR.  One whose log is open is not lost.
void ReplicaManager::report_lost_directories(const Changes& plan) {
  for (const auto& changes : plan) {
    for (const ReplicaChange& change : changes) {
      const auto& isr = change.registration.isr;
      if (change.directory == kLostDirectory) {
        shard_.tasks().spawn("report a directory", withdrawals_.restore_directory(change.id.key));
      } else if (has_failed_to_create_log(change) && isr.size() > 1 && contains(isr, config_->node_id)) {
        shard_.tasks().spawn("leave an ISR", withdrawals_.withdraw(change.id));
      }
    }
  }
}

Task<void> ReplicaManager::create_missing_logs() {
  const auto turn = co_await changes_.turn();
  co_await host_missing_logs();
}

Task<void> ReplicaManager::host_missing_logs() {
  if (topics_without_log_.empty()) co_return;
  Changes plan(replicas_.shards().size());
  for (const Uuid& id : std::exchange(topics_without_log_, {}))
    if (const TopicImage* topic = image_->topics.find(id)) plan_topic(MetadataImage(), *image_, *topic, plan);
  for (auto& changes : plan)
    std::erase_if(changes, [this](const ReplicaChange& change) { return hosted_.contains(change.id.key); });
  co_await open_logs(plan);
  co_await carry_out(plan);
  report_lost_directories(plan);
  const MetadataChanges all{.is_snapshot = true};
  if (!std::exchange(has_restored_logs_, false)) co_return;
  co_await end_interrupted_transactions(replicas_, *image_, all, config_->node_id);
  co_await checkpoints_.write_log_offsets();
}

PartitionHost ReplicaManager::host_on(std::size_t shard) {
  return {
      *replicas_.shards()[shard],
      {config_->node_id, config_->replica_lag_time_max_ms},
      liveness_,
      events_.propose_isr ? events_.propose_isr : [](const auto&, const auto&) {},
      [this](const auto& partition, const Error& error) { log_failed_at_home(partition, error); },
      [&replicas = replicas_.on(shard)](const Partition& partition) { replicas.partition_moved(partition); },
      [this] { return call(shard_, [this] { return checkpoints_.write_log_offsets(); }); },
      [&fetchers = *fetchers_[shard]](const auto& partition) { fetchers.follow(partition); },
      &quotas_,
      [&fetchers = *fetchers_[shard]](auto partition) { return fetchers.repair(std::move(partition)); },
      [this](const TopicIdPartition& id) {
        Shard::current()->tasks().spawn("leave an ISR", call(shard_, [this, id] { return withdrawals_.withdraw(id); }));
      },
      [this](NodeId broker, std::int64_t epoch) { return liveness_.can_encrypt(broker, epoch); },
      remote_logs_,
      [this] { return producer_id_floor(*liveness_.image()); },
      [this](const PartitionKey& key) { return liveness_.has_only_eligible_successors(key); },
      [this](const Partition& partition, storage::Log& log, Offset begin) {
        return remains_->keep(partition, log, begin);
      },
      [&fetchers = *fetchers_[shard]] { return fetchers.repairs(); },
      [this](const PartitionKey& key, Epoch epoch) {
        if (!events_.object_to_leader) return;
        Shard::current()->tasks().spawn(
            "object to a leader", call(shard_, [this, key, epoch] { return events_.object_to_leader(key, epoch); }));
      }};
}

Task<void> ReplicaManager::set_broker_config(BrokerConfigPtr config) {
  config_ = std::move(config);
  cleaner_->set_broker_config(config_);
  logs_.set_cordoned(config_->cordoned_log_dirs);
  set_rates();
  const MetadataImagePtr image = image_;
  co_await reconfigure(*image, nullptr);
}

namespace {

struct NewConfig {
  PartitionKey key;
  storage::LogConfig config;
  std::int32_t min_insync_replicas;
  ThrottledRoles throttled;
};

Task<void> configure_at_home(ShardReplicas& replicas, const std::vector<NewConfig>& configs) {
  TurnBudget budget;
  for (const NewConfig& config : configs) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto partition = replicas.get(config.key);
    if (!partition) continue;
    (*partition)->set_config(config.config, config.min_insync_replicas);
    (*partition)->set_throttled(config.throttled);
    (*partition)->log_moved();  // Retention, cleaning or a flush may be due now.
  }
}

}  // namespace

// Of the topics whose settings changed; of all, without `changes`.
Task<void> ReplicaManager::reconfigure(const MetadataImage& image, const MetadataChanges* changes) {
  std::vector<const TopicImage*> topics;
  if (changes == nullptr || changes->is_snapshot ||
      changes->configs.contains(former_defaults_resource(config_->node_id))) {
    for (const auto& [id, topic] : image.topics.by_id()) topics.push_back(&*topic);
  } else {
    for (const Uuid& id : changed_copies(*changes))
      if (const TopicImage* topic = image.topics.find(id)) topics.push_back(topic);
    for (const Uuid& id : changes->changed_topics)
      if (const TopicImage* topic = image.topics.find(id); topic != nullptr && note_for_records(image, *topic))
        topics.push_back(topic);
    for (const auto& [id, name] : changed_deletions(*changes))
      for (const TopicImage* topic : {image.topics.find(StoredTopicView(name)), image.topics.find(id)})
        if (topic != nullptr) topics.push_back(topic);
    for (const ConfigResource& resource : changes->configs)
      if (resource.type == ConfigResourceType::TOPIC)
        if (const TopicImage* topic = image.topics.find(StoredTopicView(resource.name))) topics.push_back(topic);
  }
  std::vector<std::vector<NewConfig>> by_shard(replicas_.shards().size());
  TurnBudget budget;
  for (const TopicImage* topic : topics) {
    if (budget.is_spent(kTopicMicroseconds)) co_await budget.next();
    const TopicConfig config = topic_config(image, topic->name);
    const storage::LogConfig log_config = log_config_in(image, topic, config, *config_);
    if (config.remote_storage_enable && remote_logs_ == nullptr) warn_of_missing_store(*topic);
    for (const auto& [partition, registration] : topic->partitions) {
      const PartitionKey key{topic->id, partition};
      if (!hosted_.contains(key)) continue;
      by_shard[replicas_.shard_index(key)].push_back(
          {key, log_config, config.min_insync_replicas, throttled_roles(config, partition, config_->node_id)});
    }
  }
  for (std::size_t shard = 0; shard < by_shard.size(); ++shard)
    if (!by_shard[shard].empty())
      co_await call(*replicas_.shards()[shard],
                    [&] { return configure_at_home(replicas_.on(shard), by_shard[shard]); });
}

}  // namespace muir::server
