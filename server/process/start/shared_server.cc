#include "server/process/start/shared_server.h"

#include <algorithm>
#include <future>
#include <system_error>

#include <fmt/format.h>

#include "server/broker/cluster/registration_refusal.h"
#include "server/kraft/quorum/format/bootstrap_checkpoint.h"
#include "server/kraft/quorum/log/log_inspection.h"
#include "server/kraft/quorum/log/unsupported_metadata.h"
#include "server/kraft/quorum/network/quorum_messages.h"
#include "server/kraft/quorum/network/voter_probe.h"
#include "server/kraft/quorum/role_log.h"
#include "server/metadata/image/errc.h"
#include "server/metadata/publishing/dynamic_broker_config.h"
#include "server/process/start/authorizer_of.h"
#include "server/process/start/data_shards.h"
#include "server/process/start/inter_node_security.h"
#include "server/process/start/login_checks.h"
#include "server/process/start/start_refusals.h"
#include "server/runtime/listener_shard.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/stop_together.h"
#include "server/transport/silence.h"
#include "storage/log/files/log_directory.h"
#include "storage/log/log.h"

namespace muir::server {
namespace {

Result<void> check_committed(std::span<const ByteView> records, bool is_controller) {
  const auto why = unsupported_record(records, is_controller);
  if (!why) return ok();
  log_error(*why);
  return make_error_code(MetadataErrc::unsupported_version);
}

std::vector<Shard*> followed_by(std::vector<Shard*> shards, Shard& last) {
  shards.push_back(&last);
  return shards;
}

}  // namespace

SharedServer::SharedServer(BrokerConfig configuration, StorageDirectories storage_directories)
    : config(std::make_shared<const BrokerConfig>(std::move(configuration))),
      directories(std::move(storage_directories)),
      authorizer(authorizer_of(*config)),
      owned_shards(make_shards(*config, clock)),
      shards(pointers(owned_shards)),
      listener_shard(ShardId{static_cast<std::uint32_t>(shards.size())}, std::string(kListenerShardName), clock),
      serving_shards(followed_by(shards, listener_shard)),
      controller_shard(ShardId{static_cast<std::uint32_t>(serving_shards.size())}, "controller", clock),
      pool(blocking_pool_threads(*config)),
      request_pool(shards.size(), Pool::Standing::computing),
      login_pool(login_pool_threads()),
      metadata(serving_shards.size()),
      publisher(controller_shard, serving_shards, metadata) {}

SharedServer::~SharedServer() = default;

ConfigResult<> SharedServer::open() {
  if (auto locked = lock_directories(); !locked) return locked;
  if (auto opened = open_quorum(); !opened) return opened;
  return open_network();
}

ConfigResult<> SharedServer::lock(const std::string& path, std::unique_ptr<storage::DiskLock>& held) {
  auto locked = storage::lock_log_directory(disk, path).get();
  if (locked) {
    held = std::move(*locked);
    return {};
  }
  // A directory with another error is offline from the start; the LogManager handles that.
  if (locked.error() != boost::system::errc::operation_would_block) return {};
  return invalid_config(
      fmt::format("Failed to acquire the lock on {}/.lock: another broker is using the directory", path));
}

ConfigResult<> SharedServer::lock_directories() {
  for (const auto& dir : directories.dirs) {
    const auto locked = lock(dir.path, log_dir_locks.emplace_back());
    if (!locked) return locked;
  }
  if (std::ranges::find(config->log_dirs, config->metadata_log_dir) != config->log_dirs.end()) return {};
  return lock(config->metadata_log_dir, metadata_lock);
}

ConfigResult<> SharedServer::open_quorum() {
  auto bootstrap = read_bootstrap_checkpoint(disk, config->metadata_log_dir).run_inline();
  if (!bootstrap) {
    // An error of the system, such as a missing permission, says nothing about the file's content.
    const bool is_damaged = bootstrap.error().category() != boost::system::system_category();
    return invalid_config(fmt::format(
        "Cannot read bootstrap.checkpoint: {}{}", bootstrap.error().message(),
        is_damaged ? ". Remove it from metadata.log.dir if this cluster has run before, and else format again" : ""));
  }
  bootstrap_records = std::move(*bootstrap);
  auto can_begin = check_bootstrap(disk, config->metadata_log_dir, bootstrap_records, config->is_controller);
  if (!can_begin) return can_begin;
  auto opened = MetadataQuorum::open(disk, QuorumParams::from(*config, directories.metadata_directory_id), clock);
  if (!opened) {
    const std::string directory = config->metadata_log_dir + "/__cluster_metadata-0";
    return invalid_config(fmt::format("Cannot open the metadata log in {}: {}", directory,
                                      explain_open_failure(disk, directory, opened.error())));
  }
  quorum = std::move(*opened);
  quorum->hooks().state_changed = RoleLog();
  if (const auto& recovery = quorum->log().recovery(); recovery.bytes_cut > 0) {
    log_warn("Truncated the metadata log at an incomplete batch", field("file", recovery.cut_file),
             field("position", recovery.cut_position), field("bytes", recovery.bytes_cut));
  }
  quorum->hooks().room_changed = [this](bool has_room) { note_disk_space(has_room); };
  auto has_voter = check_only_voter(quorum->voters(), *config, directories.metadata_directory_id);
  if (!has_voter) return has_voter;
  quorum->hooks().check_records = [this](std::span<const ByteView> records) {
    return check_committed(records, config->is_controller);
  };
  auto stored = check_cluster(quorum->log(), *config);
  if (!stored) return stored.error();
  stored_image = std::move(*stored);
  const auto dynamic = with_dynamic_settings(*config, *stored_image);
  stored_config = dynamic ? std::make_shared<const BrokerConfig>(*dynamic) : config;
  return check_logins(*config, *stored_image, bootstrap_records);
}

// Beside other controllers, a node that cannot store metadata would act on outdated metadata, or block all changes.
void SharedServer::note_disk_space(bool has_room) {
  const std::string& dir = config->metadata_log_dir;
  if (has_room) {
    log_info("The metadata log has disk space again", field("dir", dir));
  } else if (quorum->is_only_voter()) {
    log_error("No space left for the metadata log: metadata changes are rejected until there is", field("dir", dir));
  } else {
    log_error("No space left for the metadata log", field("dir", dir));
    if (quorum->is_leader()) has_lost_controller = true;
    quorum->resign();
    give_up("Shutting down so that other nodes take over: free disk space, and start this node again");
  }
}

// A node that needs no other starts even if it could not reach one.
ConfigResult<> SharedServer::open_network() {
  const bool needs_others = !quorum->is_only_voter();
  const auto load = [&](const BrokerConfig& from, const NodeRoute& route,
                        std::shared_ptr<const NodeSecurity>& security) -> ConfigResult<> {
    auto loaded = load_inter_node_security(from, route);
    if (!loaded && route.is_needed) return loaded.error();
    security = loaded ? std::move(*loaded) : NodeSecurity::unusable(loaded.error().message);
    tls.add_client(route.listener, security->stores());
    if (const auto plugin = check_sasl_plugin(*config, route); !plugin && config->is_broker)
      log_warn("This node works only as long as it is alone", field("why", plugin.error().message));
    return {};
  };
  auto of_controllers = load(*config, route_to_controllers(*config, needs_others), controller_security);
  if (!of_controllers) return of_controllers;
  const std::optional<BrokerConfig> dynamic = with_dynamic_login(*config, *stored_config);
  const BrokerConfig& login = dynamic ? *dynamic : *config;
  auto of_brokers = load(login, route_to_brokers(login, needs_others), broker_security);
  if (!of_brokers) return of_brokers;

  // Heartbeats and votes must not wait for `pool`, which opens logs.
  if (needs_others && controller_security->login()) controller_login_pool.emplace(1);
  Pool& logins = controller_login_pool ? *controller_login_pool : pool;
  NodeDialer::Settings settings;
  settings.silence_max = silence_max_in_quorum(config->controller_quorum_fetch_timeout_ms);
  settings.client_id = fmt::format("raft-client-{}", config->node_id.value);
  settings.setup_timeout = config->socket_connection_setup_timeout_ms;
  network = std::make_unique<NodeQuorumNetwork>(
      *quorum, NodeDialer(controller_shard, &logins, controller_security, std::move(settings)),
      NodeQuorumNetwork::Settings::from(*config, directories.cluster_id));
  quorum_driver = std::make_unique<QuorumDriver>(controller_shard, *quorum);
  quorum->hooks().network = network.get();
  network->on_replaced = [this] {
    has_lost_controller = true;
    give_up(lost_registration_message("controller", config->node_id));
  };
  const auto timeout = config->controller_quorum_request_timeout_ms;
  const NodeDialer::Settings of_probe{.setup_timeout = timeout, .login_timeout = timeout};
  quorum->hooks().probe_voter =
      make_voter_probe(NodeDialer(controller_shard, &logins, controller_security, of_probe), timeout);
  quorum->hooks().leader_changed = [this] { note_leader(); };
  quorum->hooks().report_violation = [this, limiter = LogRateLimiter()](const std::string& what) mutable {
    if (limiter.admits(clock.now()))
      log_error("The metadata quorum is inconsistent", field("what", what), field("left_out", limiter.left_out()));
  };
  RemoteController::Settings remote;
  remote.request_timeout = config->controller_socket_timeout_ms;
  remote.retry_backoff = config->controller_quorum_retry_backoff_ms;
  remote.silence_max =
      silence_max_to_controller(config->broker_session_timeout_ms, config->broker_heartbeat_interval_ms);
  remote_controller = std::make_unique<RemoteController>(config->node_id, active_controller, shards, logins,
                                                         controller_security, remote);
  return {};
}

// Publishes who leads the quorum, for requests of other threads.
void SharedServer::note_leader() {
  ActiveController::Leader leader{quorum->leader_id().value_or(kNoNode), quorum->epoch(), "", 0};
  const auto endpoints = quorum->endpoints_of(leader.id);
  const std::string listener =
      config->controller_listener_names.empty() ? "" : config->controller_listener_names.front();
  if (const storage::Endpoint* const endpoint = endpoint_on(endpoints, listener)) {
    leader.host = endpoint->host;
    leader.port = endpoint->port;
  }
  const bool is_news = leader.id != kNoNode && leader.id != active_controller.id();
  if (is_news && !quorum->is_only_voter())
    log_info("The metadata quorum has a leader", field("leader", leader.id.value), field("epoch", leader.epoch.value));
  // The same node may lead again after a restart as another release.
  const bool is_new_epoch = leader.id != kNoNode && leader.epoch != active_controller.get().epoch;
  active_controller.set(std::move(leader));
  if (is_news || is_new_epoch)
    controller_shard.tasks().spawn("ask the new controller", remote_controller->leader_changed());
}

Task<void> SharedServer::run_quorum(std::function<void()> ended) {
  const auto result = co_await quorum->run();
  if (!result) {
    log_error("Stopping because the metadata log has failed", field("error", result.error().message()));
    has_lost_controller = true;
    ended();
    if (on_fatal) on_fatal();
  }
  quorum_end.complete(result.has_value());
}

void SharedServer::start_shards() {
  try {
    controller_shard.start();
    for (Shard* shard : serving_shards) shard->start();
  } catch (const std::system_error&) {
    for (Shard* shard : followed_by(serving_shards, controller_shard)) {
      shard->stop();
      shard->join();
    }
    throw;
  }
}

void SharedServer::stop_shards() { stop_together(followed_by(serving_shards, controller_shard)); }

void SharedServer::run_on(Shard& shard, std::function<Task<void>()> work) {
  struct Start final : Message {
    Shard* shard = nullptr;
    std::function<Task<void>()>* work = nullptr;
    std::promise<void> done;
    static Task<void> drive(Start& start) {
      co_await (*start.work)();
      start.done.set_value();
    }
    void run() override { shard->tasks().spawn("start or stop", drive(*this)); }
  } start;
  start.shard = &shard;
  start.work = &work;
  shard.send(start);
  start.done.get_future().wait();
}

std::string SharedServer::with_link_failures(const std::string& message) const {
  const std::string reasons = active_controller.id() == kNoNode ? network->failures() : remote_controller->failures();
  return reasons.empty() ? message : fmt::format("{} ({})", message, reasons);
}

void SharedServer::give_up(const std::string& why) const {
  log_error(why);
  if (on_fatal) on_fatal();
}

}  // namespace muir::server
