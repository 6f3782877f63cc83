#include "server/process/node/broker_server.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>
#include <sys/resource.h>

#include "server/broker/deletions/undeletion.h"
#include "server/broker/links/links.h"
#include "server/broker/registry/registries.h"
#include "server/broker/tenants/upload_admission.h"
#include "server/broker/tiering/tiering.h"
#include "server/config/tiering/tiered_store.h"
#include "server/kraft/channel/node_services.h"
#include "server/metadata/publishing/dynamic_broker_config.h"
#include "server/process/node/share_delivery.h"
#include "server/process/node/stall_watch.h"
#include "server/process/start/login_checks.h"
#include "server/replica/directories/clean_stop.h"
#include "server/replica/encryption/key_slots.h"
#include "server/replica/repair/remains_keeper.h"
#include "server/runtime/log.h"
#include "server/runtime/stop_signals.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/listener_marks.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/transport/silence.h"

namespace muir::server {
namespace {

constexpr std::size_t kOpenFilesMin = 16;
constexpr std::chrono::milliseconds kCatchUpInterval{5};

LogManagerSettings log_settings(const SharedServer& shared, KeySlotOfTopic key_slot_of) {
  LogManagerSettings settings;
  for (const auto& dir : shared.directories.dirs) settings.dirs.push_back({dir.path, dir.id, dir.is_unusable});
  settings.cordoned = shared.config->cordoned_log_dirs;
  settings.recovery_threads_per_dir = shared.stored_config->num_recovery_threads_per_data_dir;
  settings.key_slot_of = std::move(key_slot_of);
  return settings;
}

Task<void> use_here(storage::OpenFiles& files) {
  files.use_on_this_thread();
  co_return;
}

// Returns an empty store without tiered storage.
ConfigResult<TieredStore> open_probed_store(const BrokerConfig& config) {
  if (!is_tiering_enabled(config)) return TieredStore();
  auto store = open_tiered_store(config);
  if (!store) return store;
  for (const std::string& problem : {store->credentials_problem, store->cache_problem})
    if (!problem.empty()) log_warn("A file for the tiered store cannot be used", field("error", problem));
  if (knows_store(config, *store)) return store;
  const auto warning = probe_tiered_store(config);
  if (!warning) return warning.error();
  if (warning->empty()) {
    std::ignore = remember_store(config.metadata_log_dir, *store);
    log_info("Checked the tiered store", field("store", store->description));
  } else {
    log_warn("The tiered store is unavailable", field("store", store->description), field("error", *warning));
  }
  return store;
}

void log_placement(const BrokerConfig& config, const MetadataImage& image) {
  for (const ShardPlacement& one : config.muir_shards_placement) {
    const TopicImage* const topic = image.topics.find(one.topic_id);
    const auto partition = field("partition", one.partition.value);
    if (topic == nullptr || topic->partition(one.partition) == nullptr) {
      log_warn("muir.shards.placement names an unknown partition", field("topic_id", one.topic_id.to_string()),
               partition);
    } else {
      log_info("Placed a partition", field("topic", topic->name.name), partition, field("shard", one.shard));
    }
  }
}

TransferOwner transfer_owner_of(const Services& services, const std::string& topic) {
  const TenantSet* const tenants = services.tenants == nullptr ? nullptr : services.tenants->current();
  const auto tenant = tenants == nullptr ? nullptr : tenants->owner_of(topic);
  if (!tenant) return {};
  return {tenant->name(), services.quotas.budget_of(*tenant)};
}

Task<storage::OffsetAndEpoch> end_of_metadata_epoch(const Services& services, Epoch epoch) {
  const NodeServices& node = services.get<NodeServices>();
  const auto read = [&]() -> Task<storage::OffsetAndEpoch> { co_return node.quorum.end_of_epoch(epoch); };
  co_return co_await call(node.controller_shard, read);
}

}  // namespace

ConfigResult<std::unique_ptr<BrokerServer>> BrokerServer::open(SharedServer& shared, ControllerChannel& controller) {
  const auto key_statuses = std::make_shared<KeyStatuses>();
  const auto store = open_probed_store(*shared.stored_config);
  if (!store) return store.error();
  const auto owned = store->objects ? std::make_shared<OwnedStore>(*store) : nullptr;
  auto keys = start_key_slots(*shared.config, key_statuses, {owned, store->key_prefix});
  if (!keys) return keys.error();
  auto disk = std::make_unique<ThreadedDisk>(shared.disk, shared.config->log_dirs);
  shared.log_dir_locks.clear();  // The LogManager takes its own locks.
  auto logs = LogManager::start(*disk, log_settings(shared, std::move(keys->slot_of)), shared.clock);
  if (!logs) return invalid_config(fmt::format("Cannot open the log directories: {}", logs.error().message()));
  std::unique_ptr<BrokerServer> broker(new BrokerServer(shared, controller, std::move(disk), std::move(*logs)));
  broker->services_.key_statuses = key_statuses;
  broker->store_ = owned;
  broker->shared_keys_ = keys->shared;
  return broker;
}

ConfigResult<> BrokerServer::open_tiering(const Services& services) {
  if (!store_) return {};
  auto settings = TieringSettings::from(*shared_.stored_config);
  if (!settings) return settings.error();
  TieringDependencies dependencies{
      hosted_, shared_.publisher,    services.get<NodeServices>().controller, store_->unchecked().segments,
      store_,  &groups_.partitions()};
  if (const auto security = load_metadata_security(*shared_.stored_config); !security) {
    log_warn("Ignored the listener of the remote log metadata", field("error", security.error().message));
  } else if (*security) {
    dependencies.metadata_dialer.emplace(make_dialer(*shared_.shards.front(), "tiering", *security));
  }
  dependencies.shared_keys = shared_keys_;
  dependencies.pass_barrier = [this] { return lease_.pass_barrier(); };
  dependencies.write_log_starts = [this] { return replicas_.write_log_offsets(); };
  dependencies.end_of_metadata_epoch = std::bind_front(end_of_metadata_epoch, std::cref(services));
  dependencies.owner_of = std::bind_front(transfer_owner_of, std::cref(services));
  dependencies.may_upload = std::bind_front(admit_upload, std::cref(services));
  const NodeDialer dialer = make_dialer(*shared_.shards.front(), "tiering");
  tiering_ = std::make_unique<Tiering>(std::move(dependencies), std::move(*settings), dialer);
  services_.tiering = tiering_.get();
  replicas_.set_remote_logs(*tiering_);
  replicas_.remains().store = tiering_->kept_store(logs_->disk());
  shared_.publisher.subscribe(*tiering_);
  return {};
}

void BrokerServer::open_links(const Services& services) {
  links_ = std::make_unique<Links>(services, make_dialer(*shared_.shards.front(), "links"));
  services_.links = links_.get();
  connect_deletions(services, services_);
  registries_ = std::make_unique<Registries>(services, make_dialer(*shared_.shards.front(), "schemas"));
  services_.registries = registries_.get();
  shared_.publisher.subscribe(*links_);
}

BrokerServer::BrokerServer(SharedServer& shared, ControllerChannel& controller, std::unique_ptr<ThreadedDisk> disk,
                           std::unique_ptr<LogManager> logs)
    : shared_(shared),
      disk_(std::move(disk)),
      logs_(std::move(logs)),
      hosted_(shared.shards, shared.config->muir_shards_placement),
      lifecycle_(*shared.config, shared.directories.cluster_id, controller, shared.publisher),
      replicas_(*shared.shards.front(), hosted_, *logs_, shared.pool, shared.config, shared.broker_security,
                replica_events()),
      log_reporter_(shared.config->node_id, hosted_, controller, lifecycle_),
      isolation_(*shared.config, hosted_, shared.publisher, lifecycle_,
                 make_dialer(*shared.shards.front(), "isolation")),
      clock_watch_(*shared.shards.front(), *shared.config, shared.publisher, shared.clock,
                   make_dialer(*shared.shards.front(), "clock")),
      scrubber_(*shared.config, hosted_),
      fetcher_(hosted_, static_cast<std::size_t>(shared.config->max_incremental_fetch_session_cache_slots),
               std::hash<Uuid>{}(Uuid::random())),
      group_cluster_([&shared] { return shared.metadata.image(); }, shared.config),
      groups_(hosted_, shared.config->node_id, GroupCoordinator::Settings::from(*shared.config), group_cluster_),
      producer_ids_(
          shared.config->node_id, [this] { return lifecycle_.epoch(); }, controller),
      lease_(*shared.shards.front(), shared.publisher.published(), [this] { return producer_ids_.allocate_block(); }),
      transactions_(*shared.config, transaction_dependencies()),
      topic_creation_(*shared.config, controller, shared.clock),
      share_coordinator_(*shared.config, hosted_, shared.metadata),
      share_state_(*shared.config, share_state_dependencies()),
      share_groups_(*shared.config, hosted_, groups_, share_state_, make_dialer(*shared.shards.front(), "share-lag")),
      services_{hosted_, fetcher_, groups_, transactions_, shares_, producer_ids_, topic_creation_, *logs_, replicas_} {
  for (Shard* const shard : shared.shards)
    isr_changes_.push_back(std::make_unique<IsrChanges>(*shard, shared.config->node_id, controller, lifecycle_));
  lifecycle_.on_untold = [&shared] {
    shared.give_up("Shutting down because the controller could not be notified of a failed log directory in time");
  };
  lifecycle_.on_replaced = [&shared](const std::string& why) { shared.give_up(why); };
  services_.lease = &lease_;
  groups_.use_lease(lease_);
  transactions_.use_lease(lease_);
  share_coordinator_.use_lease(lease_);
  shares_.coordinator = &share_coordinator_;
  shares_.state = &share_state_;
  shares_.groups = &share_groups_;
  shared.publisher.subscribe(lifecycle_);  // First, to keep the metadata of a successor from all others.
  // The coordinators need the partitions of an image.
  shared.publisher.subscribe(replicas_);
  shared.publisher.subscribe(log_reporter_);
  shared.publisher.subscribe(groups_);
  shared.publisher.subscribe(transactions_);
  shared.publisher.subscribe(share_coordinator_);
  shared.publisher.subscribe(share_state_);
  shared.publisher.subscribe(share_groups_);
  share_delivery_ =
      std::make_unique<ShareDelivery>(shared, hosted_, group_cluster_, controller, shares_,
                                      [this](Shard& shard) { return make_dialer(shard, "dead-letters"); });
  stalls_ = std::make_unique<StallWatch>(shared, controller, disk_->calls(),
                                         [this](bool is_fenced) { lifecycle_.stays_fenced = is_fenced; });
}

BrokerServer::~BrokerServer() = default;

ReplicaManagerEvents BrokerServer::replica_events() {
  ReplicaManagerEvents events;
  events.propose_isr = [this](const std::shared_ptr<Partition>& partition, const storage::IsrProposal& proposal) {
    isr_changes_[Shard::current()->id().value]->propose(partition, proposal);
  };
  events.assigned_to_dir = [this](const PartitionKey& key, const Uuid& directory) {
    lifecycle_.assigned_to_dir(key, directory);
  };
  events.assign_to_dir = [this](PartitionKey key, Uuid directory) { return lifecycle_.assign_to_dir(key, directory); };
  events.object_to_leader = [this](PartitionKey key, Epoch epoch) { return log_reporter_.object(key, epoch); };
  events.dir_failed = [this](const Uuid& directory, bool is_last) { dir_failed(directory, is_last); };
  return events;
}

NodeDialer BrokerServer::make_dialer(Shard& shard, std::string_view purpose,
                                     std::shared_ptr<const NodeSecurity> security) {
  NodeDialer::Settings settings;
  settings.client_id = fmt::format("broker-{}-{}-{}", shared_.config->node_id.value, purpose, shard.id().value);
  settings.setup_timeout = shared_.config->socket_connection_setup_timeout_ms;
  settings.silence_max = silence_max_between_brokers(shared_.config->broker_session_timeout_ms);
  return NodeDialer(shard, &shared_.pool, security ? std::move(security) : shared_.broker_security,
                    std::move(settings));
}

TransactionCoordinator::Dependencies BrokerServer::transaction_dependencies() {
  return {hosted_, shared_.metadata, groups_, [this] { return producer_ids_.next(); },
          [this](Shard& shard) { return make_dialer(shard, "transactions"); }};
}

ShareStateClient::Dependencies BrokerServer::share_state_dependencies() {
  return {shared_.shards, shared_.metadata, share_coordinator_,
          [this](Shard& shard) { return make_dialer(shard, "share-state"); },
          [this] { return topic_creation_.begin({StoredTopic(kShareStateTopic)}, std::nullopt); }};
}

void BrokerServer::dir_failed(const Uuid& directory, bool is_last) {
  lifecycle_.dir_failed(directory);
  if (directory == shared_.directories.metadata_directory_id) {
    shared_.give_up(
        fmt::format("Shutdown broker because the metadata log dir {} has failed", shared_.config->metadata_log_dir));
  } else if (is_last) {
    shared_.give_up("Shutdown broker because all log dirs have failed");
  }
}

void BrokerServer::limit_open_files() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  const std::size_t per_shard = std::max<std::size_t>(limit.rlim_cur / 2 / shared_.shards.size(), kOpenFilesMin);
  for (Shard* shard : shared_.shards) {
    storage::OpenFiles& files = *open_files_.emplace_back(std::make_unique<storage::OpenFiles>(per_shard));
    SharedServer::run_on(*shard, [&files] { return use_here(files); });
  }
}

Task<ConfigResult<>> BrokerServer::start(std::vector<Endpoint> advertised) {
  lifecycle_.set_cordoned_dirs(logs_->cordoned_dirs());
  const auto registered = co_await register_with_cluster(std::move(advertised));
  if (!registered) co_return registered;
  Shard::current()->tasks().spawn("heartbeats while loading", lifecycle_.keep_session());
  replicas_.set_broker_epoch(lifecycle_.epoch());
  auto loaded = co_await load();
  if (!loaded) co_return loaded;
  replicas_.start();
  share_coordinator_.start();
  co_return ConfigResult<>{};
}

Task<ConfigResult<>> BrokerServer::unfence() {
  co_await links_->report_defaults();  // A lower retention needs its notes before this broker leads.
  const auto unfenced = co_await lifecycle_.unfence();
  if (!unfenced) co_return unfenced;
  Shard::current()->tasks().spawn("heartbeats", lifecycle_.keep_alive());
  Shard::current()->tasks().spawn("watch for isolation", isolation_.run());
  Shard::current()->tasks().spawn("watch the clock", clock_watch_.run());
  scrubber_.start();
  co_await stalls_->start(lifecycle_.epoch());
  if (tiering_) tiering_->start();
  links_->start();
  co_return ConfigResult<>{};
}

Task<ConfigResult<>> BrokerServer::register_with_cluster(std::vector<Endpoint> advertised) {
  std::vector<Uuid> dirs = logs_->online_dirs();
  std::ranges::sort(dirs);
  lifecycle_.marks = listener_marks(*stored_image_, *shared_.config);
  const auto clean_epoch = co_await shared_.pool.run(
      [this] { return confirmed_clean_stop(*logs_, *std::exchange(stored_image_, nullptr), shared_.config->node_id); });
  co_return co_await lifecycle_.register_broker(std::move(advertised), std::move(dirs), clean_epoch);
}

Task<ConfigResult<>> BrokerServer::load() {
  MetadataPublisher& publisher = shared_.publisher;
  // The logs that the metadata does not assign to this broker are put aside, so all of it must be known: everything up
  // to this broker's own registration.
  MetadataImagePtr image = co_await call(shared_.controller_shard, [&publisher] { return publisher.latest(); });
  while (!lifecycle_.is_registered_in(*image)) {
    if (is_stop_requested()) co_return invalid_config("Stopped before the metadata was read");
    co_await sleep_until(shared_.clock.now() + kCatchUpInterval);
    image = co_await call(shared_.controller_shard, [&publisher] { return publisher.latest(); });
  }
  if (auto rules = check_token_rules(*shared_.config, *image); !rules) co_return rules;
  if (auto enforced = check_acls_are_enforced(*shared_.config, *image); !enforced) co_return enforced;
  log_placement(*shared_.config, *image);
  if (on_loading) on_loading();
  // Recovery and the first cleaning must not go by the file's retention if a dynamic setting overrides it.
  if (auto dynamic = with_dynamic_settings(*shared_.config, *image)) {
    const auto config = std::make_shared<const BrokerConfig>(std::move(*dynamic));
    co_await replicas_.set_broker_config(config);
  }
  const auto loaded = co_await replicas_.load(image);
  if (!loaded) co_return invalid_config(fmt::format("Cannot load the logs: {}", loaded.error().message()));
  has_loaded_ = true;  // Only now may stop() write checkpoints.
  // These directories failed after they had been registered as online, when their logs were loaded.
  const auto online = logs_->online_dirs();
  for (const auto& dir : shared_.directories.dirs)
    if (!dir.is_unusable && std::ranges::find(online, dir.id) == online.end()) lifecycle_.dir_failed(dir.id);
  lifecycle_.end_loading();
  Shard::current()->tasks().spawn("publish metadata", publisher.run(image));
  co_return ConfigResult<>{};
}

Task<void> BrokerServer::reconfigure(std::shared_ptr<const BrokerConfig> config) {
  transactions_.reconfigure(*config);
  group_cluster_.reconfigure(config);
  if (tiering_) tiering_->reconfigure(*config);
  co_await replicas_.set_broker_config(std::move(config));
  lifecycle_.set_cordoned_dirs(logs_->cordoned_dirs());
}

Task<void> BrokerServer::hand_over() {
  isolation_.stop();
  clock_watch_.stop();
  if (shared_.config->controlled_shutdown_enable && !shared_.has_lost_controller) {
    co_await lifecycle_.controlled_shutdown();
  } else {
    lifecycle_.stop();
  }
  // Its followers have another leader, so a write would wait for them until its time-out.
  if (has_loaded_ && lifecycle_.is_replaced()) co_await replicas_.stop_leading();
}

Task<void> BrokerServer::stop_coordinators() {
  lease_.stop();
  links_->stop();
  registries_->stop();
  if (tiering_) tiering_->stop();
  co_await share_delivery_->stop();
  co_await transactions_.stop_serving();
  co_await groups_.stop();
  share_groups_.stop();
  co_await share_state_.stop();
  co_await share_coordinator_.stop_serving();
}

Task<void> BrokerServer::stop() {
  if (tiering_) tiering_->stop();
  lease_.stop();
  log_reporter_.stop();
  co_await scrubber_.stop();
  co_await links_->close();
  co_await registries_->close();
  co_await stalls_->stop();
  co_await topic_creation_.close();
  shared_.publisher.stop();
  if (has_loaded_) co_await replicas_.stop();
  co_await share_delivery_->close();
  co_await transactions_.close();
  co_await share_groups_.close();
  co_await share_state_.close();
  co_await share_coordinator_.close();
}

Task<void> BrokerServer::mark_clean() {
  if (has_loaded_) co_await replicas_.mark_clean(lifecycle_.epoch());
}

}  // namespace muir::server
