#include "server/process/node/node.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "server/broker/telemetry/client_telemetry.h"
#include "server/client/balancer/automatic_balancer.h"
#include "server/config/delegation_token_config.h"
#include "server/config/ineffective_keys.h"
#include "server/config/keys/old_settings.h"
#include "server/config/keys/schema_keys.h"
#include "server/handlers/all_apis.h"
#include "server/handlers/old_versions/old_versions.h"
#include "server/handlers/telemetry/telemetry_apis.h"
#include "server/kraft/quorum/network/voter_probe.h"
#include "server/kraft/quorum/snapshot_writer.h"
#include "server/process/admin/admin_listener.h"
#include "server/process/node/broker_tenants.h"
#include "server/process/plugins/plugin_threads.h"
#include "server/process/start/version.h"
#include "server/request/authorizers/keycloak_authorizer.h"
#include "server/request/authorizers/opa_authorizer.h"
#include "server/runtime/log.h"
#include "storage/disk/descriptor_reserve.h"

namespace muir::server {

using Kind = NetServer::Kind;

namespace {

constexpr std::chrono::milliseconds kResignationMax{300};
constexpr std::chrono::milliseconds kResignationInterval{2};
constexpr std::chrono::seconds kSnapshotCheckInterval{1};
constexpr std::chrono::seconds kDescriptorWaitInStop{10};

std::size_t descriptors_to_reserve() {
  return static_cast<std::size_t>(std::clamp(::sysconf(_SC_OPEN_MAX) / 32, 4L, 32L));
}

std::vector<Api> apis_to_serve(const BrokerConfig& config, bool has_telemetry) {
  std::vector<Api> apis = all_apis();
  if (has_telemetry) add_telemetry_apis(apis);
  if (config.value(kOldClientsKey) == "true") add_old_versions(apis);
  return apis;
}

}  // namespace

Node::Node(BrokerConfig config, StorageDirectories directories)
    : shared_(std::move(config), std::move(directories)),
      listeners_(shared_),
      quotas_(shared_.serving_shards, shared_.pool, ClientQuotaManager::Settings::from(*shared_.config),
              [this](const IpConnectionRates& rates) { listeners_.set_ip_rates(rates); }),
      token_credentials_(delegation_token_config(*shared_.config).secret_key, *shared_.shards.front(),
                         shared_.login_pool),
      dynamic_config_(shared_.config,
                      [this](DynamicBrokerConfig::ConfigPtr next) { return reconfigure(std::move(next)); }),
      telemetry_(shared_.config->value("muir.client.telemetry.enable") == "true" ? std::make_unique<ClientTelemetry>()
                                                                                 : nullptr),
      apis_(apis_to_serve(*shared_.config, telemetry_ != nullptr), shared_.config->unstable_api_versions_enable) {}

Node::~Node() = default;

std::string Node::address() const {
  const BrokerConfig& config = *shared_.config;
  const auto endpoints =
      listeners_.advertised(broker_ ? config.advertised_broker_listeners : config.advertised_controller_listeners);
  return endpoints.empty() ? "" : fmt::format("{}:{}", endpoints.front().host, endpoints.front().port);
}

std::vector<std::uint16_t> Node::ports() const {
  std::vector<std::uint16_t> ports = listeners_.ports();
  if (admin_) std::ranges::copy(admin_->ports(), std::back_inserter(ports));
  return ports;
}

ConfigResult<> Node::start() {
  const Instant began = shared_.clock.now();
  const BrokerConfig& config = *shared_.config;
  log_info("Starting", field("version", kVersion), field("commit", kCommit), field("node", config.node_id.value),
           field("cluster", shared_.directories.cluster_id), field("shards", shared_.shards.size()),
           field("log_dirs", fmt::format("{}", fmt::join(config.log_dirs, ","))));
  if (auto opened = open(); !opened) return opened;
  if (auto opened = open_plugins(); !opened) return opened;
  shared_.start_shards();
  has_started_ = true;
  if (admin_) admin_->begin_to_measure();
  plugins_->begin_to_measure();
  if (auto started = start_roles(); !started) return started;
  // Only now, because a start with too few descriptors must fail and not wait.
  storage::DescriptorReserve::keep(descriptors_to_reserve());
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(shared_.clock.now() - began);
  // Test libraries wait for one of these two lines of Kafka.
  if (broker_) log_info("Transitioning from RECOVERY to RUNNING", field("node", config.node_id.value));
  log_info("Kafka Server started", field("node", config.node_id.value), field("listeners", listeners_.to_string()),
           field("took_ms", took.count()));
  set_state(ProcessState::running);
  // The listeners start last, so that the log reports the start before the first client is served.
  SharedServer::run_on(*shared_.shards.front(), [this] { return start_broker_listeners(); });
  if (auto started = plugins_->start(); !started) return started;
  return broker_ ? start_balancer() : ConfigResult<>();
}

ConfigResult<> Node::open_plugins() {
  auto plugins = PluginThreads::open(*shared_.config);
  if (!plugins) return plugins.error();
  plugins_ = std::move(*plugins);
  if (!plugins_->warning().empty()) log_warn(plugins_->warning());
  plugins_->prepare({*services_, listeners_.net(), nullptr, shared_.broker_security, SharedServer::run_on},
                    admin_ != nullptr);
  return {};
}

ConfigResult<> Node::start_balancer() {
  const BrokerConfig& config = *shared_.config;
  for (const Endpoint& own : listeners_.advertised(config.advertised_broker_listeners)) {
    if (own.listener_name != config.inter_broker_listener_name) continue;
    try {
      balancer_ = balancer::AutomaticBalancer::start(config, NodeAddress{own.host, own.port}.to_string(),
                                                     shared_.broker_security);
    } catch (const std::system_error& error) {
      return invalid_config(fmt::format("Cannot start the thread of the balancer: {}", error.what()));
    }
  }
  return {};
}

// Does everything that can fail before the threads start.
ConfigResult<> Node::open() {
  if (auto opened = shared_.open(); !opened) return opened;
  const BrokerConfig& config = *shared_.config;
  if (auto opened = shared_.audit.open_tenant_files(config.given()); !opened) return opened;
  if (auto opened = open_authorizer(); !opened) return opened;
  if (config.is_controller) controller_.emplace(shared_);
  channel_.emplace(controller_ ? &controller_->service() : nullptr, *shared_.remote_controller);
  if (config.is_broker) {
    auto broker = BrokerServer::open(shared_, *channel_);
    if (!broker) return broker.error();
    broker_ = std::move(*broker);
  }
  shared_.publisher.subscribe(quotas_);
  shared_.publisher.subscribe(dynamic_config_);
  make_services();
  if (broker_) {
    if (auto opened = broker_->open_tiering(*services_); !opened) return opened;
    auto tenants = BrokerTenants::open(shared_, *services_);
    if (!tenants) return tenants.error();
    tenants_ = std::move(*tenants);
    broker_->open_links(*services_);
    if (has_schema_registry(config)) services_->groups.add<HttpService>(registry_http_);
  }
  if (controller_ && config.muir_fast_failure_detection) {
    dead_brokers_.emplace(shared_, controller_->service());
    controller_->service().on_active = [this] { dead_brokers_->became_active(); };
    listeners_.on_heartbeats_ended(
        [this](NodeId broker, std::int64_t epoch) { dead_brokers_->heartbeats_ended(broker, epoch); });
  }
  if (auto opened = listeners_.open(*services_); !opened) return opened;
  return open_admin_listener();
}

ConfigResult<> Node::open_admin_listener() {
  auto admin = AdminListener::open({*services_, listeners_.net(), controller_ ? &controller_->controller() : nullptr,
                                    shared_.broker_security, SharedServer::run_on},
                                   listeners_.advertised(shared_.config->advertised_broker_listeners));
  if (!admin) return admin.error();
  admin_ = std::move(*admin);
  if (broker_) broker_->on_loading = [this] { set_state(ProcessState::recovery); };
  return {};
}

void Node::set_state(ProcessState state) {
  if (admin_) admin_->set_state(state);
}

ConfigResult<> Node::open_authorizer() {
  const auto settings = read_authorizer_settings(shared_.config->given());
  if (!settings) return settings.error();
  try {
    if (settings->opa) remote_authorizer_ = make_opa_authorizer(*settings->opa, shared_.clock);
    if (settings->keycloak) remote_authorizer_ = make_keycloak_authorizer(*settings->keycloak, shared_.clock);
  } catch (const std::system_error& error) {
    return invalid_config(fmt::format("Cannot start the threads of the authorizer: {}", error.what()));
  }
  return {};
}

void Node::make_services() {
  node_services_.emplace(
      NodeServices{shared_.publisher, *channel_, shared_.controller_shard, *shared_.quorum, shared_.active_controller});
  services_.reset(new Services{.apis = apis_,
                               .config = *shared_.config,
                               .cluster_id = shared_.directories.cluster_id,
                               .clock = shared_.clock,
                               .authorizer = shared_.authorizer,
                               .audit = shared_.audit,
                               .shards = shared_.shards,
                               .metadata = shared_.metadata,
                               .quotas = quotas_,
                               .token_credentials = token_credentials_,
                               .pool = shared_.pool,
                               .request_pool = shared_.request_pool,
                               .login_pool = shared_.login_pool,
                               .groups = ServiceGroups::of(shared_.tls, *node_services_)});
  if (remote_authorizer_) services_->groups.add(*remote_authorizer_);
  if (broker_) services_->groups.add(broker_->services());
  if (telemetry_) services_->groups.add(*telemetry_);
}

// The quorum needs the listeners of controllers to elect a leader, and the broker needs that leader.
ConfigResult<> Node::start_roles() {
  if (broker_) broker_->limit_open_files();
  Shard& first = *shared_.shards.front();
  ConfigResult<> outcome;
  if (controller_ && !listeners_.are_inherited())
    SharedServer::run_on(shared_.controller_shard, [this, &outcome] { return check_for_original(outcome); });
  if (!outcome) return outcome;
  bool has_quorum = true;
  SharedServer::run_on(shared_.controller_shard, [this, &has_quorum] { return start_quorum(has_quorum); });
  if (!has_quorum) return invalid_config("The metadata log cannot be used: see the error in the broker's log");
  const bool needs_others = !shared_.quorum->is_only_voter();
  const auto listen_as_controller = [this, &outcome] { return start_controller_listeners(outcome); };
  if (needs_others) SharedServer::run_on(first, listen_as_controller);
  if (outcome) SharedServer::run_on(first, [this, &outcome] { return join_cluster(outcome); });
  if (outcome && !needs_others) SharedServer::run_on(first, listen_as_controller);
  if (outcome && controller_) SharedServer::run_on(first, [this] { return join_quorum(); });
  if (outcome && tenants_) SharedServer::run_on(first, [this] { return tenants_->start(); });
  return outcome;
}

// The quorum cannot tell a copy of a voter from the voter: both would vote, and acknowledge records.
Task<void> Node::check_for_original(ConfigResult<>& outcome) {
  const BrokerConfig& config = *shared_.config;
  const storage::Voter* const voter = shared_.quorum->voters().find(config.node_id);
  if (voter == nullptr || voter->endpoints.empty()) co_return;
  const storage::Endpoint stored = voter->endpoints.front();
  const auto is_stored = [&stored](const Endpoint& own) { return own.host == stored.host && own.port == stored.port; };
  if (std::ranges::any_of(config.listeners, is_stored)) co_return;
  const std::chrono::milliseconds timeout{1000};
  const NodeDialer::Settings settings{.setup_timeout = timeout, .login_timeout = timeout};
  auto probing = is_running_at(NodeDialer(*Shard::current(), &shared_.pool, shared_.controller_security, settings),
                               stored, shared_.quorum->local_key(), shared_.directories.cluster_id, timeout);
  const bool is_copy = co_await probing;
  if (!is_copy) co_return;
  shared_.quorum_end.complete(false);  // It never begins.
  outcome =
      invalid_config(fmt::format("This disk is a copy of the controller with node.id={}, which runs at {}:{}. Stop "
                                 "that process first, or give the copy another cluster.id to rehearse a recovery",
                                 config.node_id.value, stored.host, stored.port));
}

Task<void> Node::start_quorum(bool& has_quorum) {
  if (controller_) controller_->start();
  shared_.quorum->replay().add_listener(shared_.publisher);
  shared_.quorum->hooks().version_committed = [this](std::int16_t version) { services_->kraft_version = version; };
  const auto ended = [this] {
    if (controller_) controller_->stop();  // Ends the wait for an active controller.
  };
  shared_.controller_shard.tasks().spawn("metadata quorum", shared_.run_quorum(ended));
  if (!controller_) shared_.controller_shard.tasks().spawn("metadata snapshots", write_snapshots());
  if (controller_ && shared_.quorum->is_only_voter()) has_quorum = co_await controller_->until_active();
  services_->kraft_version = shared_.quorum->kraft_version();
}

// Does for the metadata log of a broker what the controller does on a node that has one.
Task<void> Node::write_snapshots() {
  SnapshotWriter snapshots(*shared_.quorum, shared_.clock);
  for (;;) {
    const bool is_running = co_await snapshot_pauses_.sleep(kSnapshotCheckInterval);
    if (!is_running) co_return;
    const auto image = co_await shared_.publisher.latest();
    if (!snapshots.is_due() || image->last_offset == kNoOffset) continue;
    const storage::OffsetAndEpoch end{image->last_offset + 1, image->last_epoch};
    co_await snapshots.write(*image, end, image->last_timestamp_ms);
  }
}

Task<void> Node::join_cluster(ConfigResult<>& outcome) {
  listeners_.watch_tls_files();  // A node may need new files to reach the controllers.
  const BrokerConfig& config = *shared_.config;
  if (controller_) {
    const auto registered = co_await controller_->register_with_cluster(
        *channel_, listeners_.advertised(config.advertised_controller_listeners));
    if (!registered) {
      outcome = invalid_config(fmt::format("Cannot register with the controller: {}", registered.error().message()));
      co_return;
    }
  }
  if (broker_) co_return co_await start_broker(outcome);
  MetadataPublisher& publisher = shared_.publisher;
  const auto image = co_await call(shared_.controller_shard, [&publisher] { return publisher.latest(); });
  Shard::current()->tasks().spawn("publish metadata", publisher.run(image));
}

// A client that is refused tries another broker, but one in the queue of a socket waits.  So the listeners open only
// when the logs are loaded, and before anybody is sent to them.
Task<void> Node::start_broker(ConfigResult<>& outcome) {
  outcome = co_await broker_->start(listeners_.registered());
  if (!outcome) outcome = invalid_config(shared_.with_link_failures(outcome.error().message));
  if (outcome) outcome = listeners_.listen(Kind::broker);
  if (outcome) outcome = co_await broker_->unfence();
}

Task<void> Node::join_quorum() {
  auto endpoints = listeners_.advertised(shared_.config->advertised_controller_listeners);
  Shard::current()->tasks().spawn("membership in the quorum", membership_.keep(std::move(endpoints), *controller_));
  co_return;
}

Task<void> Node::start_controller_listeners(ConfigResult<>& outcome) {
  outcome = listeners_.listen(Kind::controller);
  if (outcome) co_await listeners_.start(Kind::controller);
}

Task<void> Node::start_broker_listeners() { co_await listeners_.start(Kind::broker); }

Task<void> Node::reconfigure(DynamicBrokerConfig::ConfigPtr config) {
  if (const auto ineffective = name_ineffective_dynamic_keys(*config, *shared_.stored_config)) log_warn(*ineffective);
  co_await listeners_.reconfigure(config);
  if (broker_) co_await broker_->reconfigure(std::move(config));
}

// Leadership moves while clients are still served; then the broker ends, and last the controller, which other nodes may
// need until now.
Task<void> Node::stop_roles() {
  membership_.stop();
  if (tenants_) co_await tenants_->begin_stop();
  const bool has_others = shared_.publisher.published()->cluster.brokers().size() > 1;
  if (broker_ && has_others) co_await broker_->hand_over();
  if (remote_authorizer_) remote_authorizer_->stop();
  co_await listeners_.begin_draining();
  if (broker_) co_await broker_->stop_coordinators();
  co_await listeners_.stop(Kind::broker);
  if (tenants_) co_await tenants_->stop();
  if (broker_ && !has_others) co_await broker_->hand_over();
  if (broker_) {
    co_await broker_->stop();
  } else {
    shared_.publisher.stop();
  }
  co_await shared_.remote_controller->close();
}

// A leader tells the other voters that it resigns, so that they elect another one at once.
Task<void> Node::stop_quorum() {
  if (controller_) controller_->stop();
  snapshot_pauses_.stop();
  shared_.quorum->stop();
  const Instant deadline = shared_.clock.now() + kResignationMax;
  while (shared_.network->is_busy() && shared_.clock.now() < deadline)
    co_await sleep_until(shared_.clock.now() + kResignationInterval);
  shared_.network->close();
  const bool is_closed = co_await shared_.quorum_end;
  if (broker_ && is_closed) co_await call(*shared_.shards.front(), [this] { return broker_->mark_clean(); });
}

Task<void> Node::stop_controller_listeners() { co_await listeners_.stop(Kind::controller); }

void Node::stop() {
  if (!has_started_) return;
  log_info("Shutting down");
  storage::DescriptorReserve::stop_waiting_after(kDescriptorWaitInStop);
  balancer_.reset();
  plugins_->stop();
  Shard& first = *shared_.shards.front();
  set_state(ProcessState::handing_over);
  SharedServer::run_on(first, [this] { return stop_roles(); });
  set_state(ProcessState::shutting_down);
  SharedServer::run_on(shared_.controller_shard, [this] { return stop_quorum(); });
  SharedServer::run_on(first, [this] { return stop_controller_listeners(); });
  if (admin_) admin_->close();
  shared_.stop_shards();
  log_info("Shutdown completed");
}

}  // namespace muir::server
