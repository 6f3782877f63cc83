#include "server/process/admin/admin_listener.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "server/admin/console/kafka_logins.h"
#include "server/admin/strimzi/status_server.h"
#include "server/admin/traffic/traffic_recorder.h"
#include "server/broker/services/broker_services.h"
#include "server/broker/telemetry/client_telemetry.h"
#include "server/config/console_client_id.h"
#include "server/config/files/config_text.h"
#include "server/kraft/channel/node_services.h"
#include "server/kraft/quorum/active_controller.h"
#include "server/metadata/publishing/catch_up.h"
#include "server/metadata/publishing/dynamic_broker_config.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/net/listener_tls.h"
#include "server/net/listening_socket.h"
#include "server/process/admin/console_settings.h"
#include "server/process/admin/self_service.h"
#include "server/process/start/version.h"
#include "server/proxy/proxy_services.h"
#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/tenant/key_statuses.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

using Path = std::vector<std::string>;

constexpr const char* kAdminListenerKey = "muir.admin.listener";
constexpr const char* kListenerName = "MUIR_ADMIN";  // For listener.name.muir_admin.ssl.*.
constexpr const char* kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

// Only muir.admin.principals decides about client certificates: ssl.client.auth is meant for Kafka's clients.
std::optional<auth::TlsSettings> tls_of(const BrokerConfig& config, const AdminSettings& settings) {
  using ClientAuth = auth::TlsSettings::ClientAuth;
  if (!settings.has_tls) return std::nullopt;
  auth::TlsSettings tls = tls_settings(config, {kListenerName, SecurityProtocol::SSL, settings.host, settings.port});
  tls.client_auth = settings.principals.empty() ? ClientAuth::none : ClientAuth::requested;
  tls.exports_send_keys = false;
  return tls;
}

ConfigResult<int> listen_on(std::string_view key, const std::string& host, std::uint16_t port) {
  const auto fd = ListeningSocket::open({kListenerName, SecurityProtocol::PLAINTEXT, host, port}, {});
  if (fd) return *fd;
  return invalid_config(fmt::format("Failed to bind {} to {}:{}: {}", key, host, port, fd.error().message()));
}

ConfigResult<> check_can_listen(std::string_view key, const std::string& host, std::uint16_t port,
                                const std::vector<std::int32_t>& held_ports) {
  const auto fd = listen_on(key, host, std::ranges::count(held_ports, port) > 0 ? 0 : port);
  if (!fd) return fd.error();
  ::close(*fd);
  return {};
}

// Later the file may become empty, to lock all users out.
ConfigResult<> open_credentials(AdminCredentials& credentials, const AdminSettings& settings) {
  if (auto opened = credentials.open(); !opened) return opened;
  if (settings.users_file.empty() || !settings.admits_only_users_of_file() || !credentials.get()->users.empty())
    return {};
  return invalid_config(
      fmt::format("muir.admin.users.file: {} has no users, so every login would fail. Add a line NAME=PASSWORD",
                  settings.users_file));
}

void warn_of_disabled_reporter(const ConfigError& error) {
  log_warn("Disabled Strimzi's metrics reporter", field("why", error.message));
}

ConfigMap settings_in_force(const BrokerConfig& file, const MetadataImagePtr& image) {
  if (!image) return file.effective();
  const auto config = with_dynamic_settings(file, *image);
  return config ? config->effective() : file.effective();
}

// A follower keeps the name of a leader that has failed.  But an active controller writes a record when it is idle.
bool is_too_old(Instant::duration metadata_age, const BrokerConfig& config) {
  constexpr int kMissedRecordsMax = 4;
  const auto interval = config.metadata_max_idle_interval_ms;
  return interval.count() > 0 &&
         metadata_age > std::max(config.broker_session_timeout_ms, kMissedRecordsMax * interval);
}

HttpResponse verdict_on(const std::vector<std::string>& problems) {
  return {.status = problems.empty() ? 200 : 503, .body = (problems.empty() ? "ok" : join(problems, "\n")) + "\n"};
}

std::string describe(ProcessState state) {
  if (state == ProcessState::starting) return "starting";
  return state == ProcessState::recovery ? "loading the logs" : "shutting down";
}

HttpResponse only_get_is_allowed() {
  return {.status = 405, .body = "Use GET.\n", .headers = {{"Allow", "GET, HEAD"}}};
}

std::vector<std::string> prefixes_in(const HttpRequest& request) {
  const auto prefixes = request.query.find("prefix");
  return prefixes == request.query.end() ? std::vector<std::string>() : split_list(prefixes->second);
}

Task<void> find_owner(const TenantCache& tenants, const std::string& topic, std::shared_ptr<const Tenant>& owner) {
  if (tenants.current() != nullptr) owner = tenants.current()->owner_of(topic);
  co_return;
}

}  // namespace

AdminListener::AdminListener(const MetricSources& sources, const AdminSettings& settings)
    : services_(sources.services),
      settings_(settings),
      credentials_(tls_of(services_.config, settings), settings.users_file, services_.clock),
      collector_(sources),
      catch_up_(std::make_unique<CatchUp>(services_.config.node_id, services_.config.log_dirs.size())),
      traffic_(std::make_unique<TrafficRecorder>(sources)) {}

AdminListener::~AdminListener() = default;

ConfigResult<std::unique_ptr<AdminListener>> AdminListener::open(const MetricSources& sources,
                                                                 const std::vector<Endpoint>& listeners) {
  const auto configured = AdminSettings::from(sources.services.config.effective());
  if (!configured) return configured.error();
  const auto status_ports = read_status_ports(sources.services.config.effective());
  if (!status_ports) return status_ports.error();
  const auto reporter = read_reporter_port(sources.services.config.effective());
  if (!reporter) warn_of_disabled_reporter(reporter.error());
  const bool has_reporter = reporter && *reporter;
  if (!*configured && status_ports->empty() && !has_reporter) return std::unique_ptr<AdminListener>();
  std::unique_ptr<AdminListener> admin(new AdminListener(sources, configured->value_or(AdminSettings())));
  if (*configured) {
    if (auto served = admin->serve_admin_port(sources, listeners); !served) return served.error();
  }
  for (const StatusPort& port : *status_ports)
    if (auto served = admin->serve_status_port(port); !served) return served.error();
  if (has_reporter) {
    if (auto served = admin->serve_status_port(**reporter); !served) warn_of_disabled_reporter(served.error());
  }
  if (sources.services.has<NodeServices>()) sources.services.get<NodeServices>().publisher.subscribe(admin->collector_);
  return admin;
}

ConfigResult<> AdminListener::serve_admin_port(const MetricSources& sources, const std::vector<Endpoint>& listeners) {
  if (auto opened = open_credentials(credentials_, settings_); !opened) return opened;
  auto console = read_console_settings(services_.config, settings_, services_.cluster_id, listeners);
  if (!console) return console.error();
  // The console of a proxy may connect to the cluster behind it, which does not know the tenants.
  if (services_.has<ProxyServices>() && services_.tenants != nullptr)
    console->on_read = std::bind_front(&AdminListener::audit_console_read, this, sources);
  console_ = console_handler(*console);
  if (!settings_.login_config.empty()) {
    auto logins = KafkaLogins::open(settings_.login_config, *console);
    if (!logins) return logins.error();
    kafka_logins_ = std::move(*logins);
  }
  const auto fd = listen_on(kAdminListenerKey, settings_.host, settings_.port);
  if (!fd) return fd.error();
  const auto port = ListeningSocket::port_of(*fd);
  log_info("Admin listener started", field("host", settings_.host), field("port", port ? *port : settings_.port),
           field("tls", settings_.has_tls));
  HttpServer::Handlers handlers{[this](const HttpRequest& request) { return respond_to_health_check(request); },
                                [this](const HttpRequest& request) { return respond(request); }};
  if (settings_.admits_tenants && services_.tenants != nullptr)
    self_service_ = std::make_unique<SelfService>(sources, collector_, console->is_writable,
                                                  std::bind_front(&AdminListener::scrape_tenant, this));
  if (self_service_ || kafka_logins_) handlers.log_in_user = std::bind_front(&AdminListener::log_in, this);
  http_ = std::make_unique<HttpServer>(*fd, settings_, credentials_, std::move(handlers));
  return {};
}

ConfigResult<> AdminListener::serve_status_port(const StatusPort& port) {
  const auto fd = listen_on(port.key, port.host, port.port);
  if (!fd) return fd.error();
  const auto bound = ListeningSocket::port_of(*fd);
  log_info("Status listener started", field("key", port.key), field("host", port.host),
           field("port", bound ? *bound : port.port), field("tls", port.tls.has_value()));
  StatusServer::Sources sources{[this] { return static_cast<int>(state_.load()); },
                                [this](const HttpRequest& request) { return scrape(request); },
                                [this] { return settings_in_force(services_.config, collector_.image()); }};
  status_servers_.push_back(std::make_unique<StatusServer>(port, std::move(sources), services_.clock));
  return status_servers_.back()->start(*fd);
}

std::vector<std::uint16_t> AdminListener::ports() const {
  std::vector<std::uint16_t> ports;
  if (http_) ports.push_back(settings_.port);
  for (const auto& server : status_servers_) ports.push_back(server->port());
  return ports;
}

void AdminListener::close() {
  http_.reset();
  status_servers_.clear();
}

ConfigResult<> AdminListener::check_settings(const BrokerConfig& config) {
  if (const auto ports = read_status_ports(config.effective()); !ports) return ports.error();
  const auto configured = AdminSettings::from(config.effective());
  if (!configured) return configured.error();
  if (!*configured) return {};
  const AdminSettings& settings = **configured;
  AdminCredentials credentials(tls_of(config, settings), settings.users_file, system_clock());
  if (auto opened = open_credentials(credentials, settings); !opened) return opened;
  const auto console = read_console_settings(config, settings, "", config.listeners);
  if (!console) return console.error();
  if (settings.login_config.empty()) return {};
  if (const auto logins = KafkaLogins::open(settings.login_config, *console); !logins) return logins.error();
  return {};
}

ConfigResult<> AdminListener::check(const BrokerConfig& config, const std::vector<std::int32_t>& held_ports) {
  if (auto checked = check_settings(config); !checked) return checked;
  const auto status_ports = read_status_ports(config.effective());
  if (!status_ports) return status_ports.error();
  for (const StatusPort& port : *status_ports)
    if (auto checked = check_can_listen(port.key, port.host, port.port, held_ports); !checked) return checked;
  const auto configured = AdminSettings::from(config.effective());
  if (!*configured) return {};
  return check_can_listen(kAdminListenerKey, (*configured)->host, (*configured)->port, held_ports);
}

void AdminListener::set_state(ProcessState state) {
  if (state == ProcessState::running) collector_.set_readable(true);
  if (state == ProcessState::running && collector_.image()) catch_up_->begin(*collector_.image());
  if (state == ProcessState::running && services_.has<BrokerServices>()) traffic_->start();
  state_ = state;
  if (state > ProcessState::running) traffic_->stop();
  if (state > ProcessState::running) collector_.set_readable(false);
}

// A rolling restart stops the next broker as soon as this one is ready, so its replicas have to be in sync by then.
std::vector<std::string> AdminListener::reasons_not_to_be_ready() const {
  if (const ProcessState state = state_; state != ProcessState::running) return {describe(state)};
  if (services_.has<ProxyServices>()) {
    for (const auto& [listener, status] : services_.get<ProxyServices>().links.all())
      if (status.is_undecided) return {"requests are held until a link says which cluster is in use"};
    if (!services_.get<ProxyServices>().has_reached_upstream)
      return {"the upstream cluster has not accepted the proxy since the start"};
  }
  const MetadataImagePtr image = collector_.image();
  const auto lacks_key = [this](std::string_view topic) {
    const std::string_view tenant = encrypted_tenant_of(topic);
    return !tenant.empty() && services_.get<BrokerServices>().key_statuses->of(tenant).is_unavailable();
  };
  const std::size_t replicas = image ? catch_up_->replicas_to_copy(*image, lacks_key) : 0;
  if (replicas == 0) return {};
  return {fmt::format("replicas that have not caught up since the start: {}", replicas)};
}

// Returns what is wrong with this process, without names of topics or paths: health checks need no authentication.
std::vector<std::string> AdminListener::problems() const {
  if (const ProcessState state = state_; state != ProcessState::running) return {describe(state)};
  std::vector<std::string> problems = reasons_not_to_be_ready();
  if (!services_.has<NodeServices>()) {  // `muir cluster health` does not show the troubles of a proxy.
    for (const Trouble& trouble : troubles().list())
      problems.push_back(fmt::format("trouble {}: {}", trouble.kind->name, trouble.kind->effect));
    problems.erase(std::ranges::unique(problems).begin(), problems.end());
    return problems;
  }
  const MetadataImagePtr image = collector_.image();
  const auto metadata_age = services_.clock.now() - services_.get<NodeServices>().publisher.published_at();
  if (services_.get<NodeServices>().active_controller.id() == kNoNode || is_too_old(metadata_age, services_.config))
    problems.emplace_back("there is no contact with an active controller");
  if (!services_.config.is_broker || !image) return problems;
  const BrokerRegistration* const broker = image->cluster.broker(services_.config.node_id);
  if (broker == nullptr || broker->is_fenced) problems.emplace_back("the broker is fenced");
  if (broker != nullptr && !broker->log_dirs.empty() && broker->log_dirs.size() < services_.config.log_dirs.size())
    problems.emplace_back("a log directory is offline");
  return problems;
}

// The failure of other nodes does not end readiness: they could not reach one that Kubernetes has taken out of its
// service.  Strimzi compares the ISRs itself, and expects /v1/ready to follow the state of the broker.
std::optional<HttpResponse> AdminListener::respond_to_health_check(const HttpRequest& request) const {
  if (request.method != "GET") return std::nullopt;
  const ProcessState state = state_;
  const bool is_running = state == ProcessState::running;
  if (request.path == Path{"livez"}) return verdict_on({});
  if (request.path == Path{"readyz"}) return verdict_on(reasons_not_to_be_ready());
  if (request.path == Path{"healthz"}) return verdict_on(problems());
  return respond_as_agent(request, static_cast<int>(state),
                          is_running ? HttpResponse{.status = 204} : verdict_on({describe(state)}));
}

HttpResponse AdminListener::scrape(const HttpRequest& request) {
  if (request.method != "GET") return only_get_is_allowed();
  const auto exposition = std::make_shared<Exposition>(prefixes_in(request));
  Exposition& out = *exposition;
  out.gauge("muir_build_info", "The version and the commit of Muir, and the version of Kafka which it follows.")
      .add({{"version", kVersion}, {"kafka_version", kKafkaVersion}, {"commit", kCommit}}, 1);
  if (services_.has<BrokerServices>()) {
    out.gauge("kafka_server_kafkaserver_brokerstate",
              "1: starting, 2: loading the logs, 3: running, 6: handing over leadership, 7: shutting down.",
              static_cast<int>(state_.load()));
  }
  const std::vector<Trouble> current = troubles().list();
  auto& by_kind = out.gauge("muir_troubles", "Subjects for which a background job fails or makes no progress.");
  for (const TroubleKind& kind : trouble_kinds())
    by_kind.add({{"kind", kind.name}}, std::ranges::count(current, &kind, &Trouble::kind));
  collector_.write(out, settings_.has_tls ? credentials_.get()->tls.get() : nullptr);
  if (services_.has<ClientTelemetry>()) services_.get<ClientTelemetry>().write(out, services_.clock.now());
  return {.content_type = kMetricsContentType, .write_body = std::bind_front(&Exposition::write_to, exposition)};
}

HttpResponse AdminListener::scrape_tenant(const HttpRequest& request, const Tenant& tenant, const auth::Subject& user) {
  if (request.method != "GET") return only_get_is_allowed();
  Exposition out(prefixes_in(request));
  const TenantScrape outcome = collector_.write_for_tenant(out, tenant, user);
  if (outcome == TenantScrape::too_frequent)
    return too_many_requests("The metrics of this cluster are read too often.");
  if (outcome == TenantScrape::unavailable) return verdict_on({describe(state_)});
  return {.content_type = kMetricsContentType, .body = out.text()};
}

// A name with @ may belong to a tenant's user or to one of the cluster.
BasicResult<HttpHandler, HttpResponse> AdminListener::log_in(const BasicCredentials& given,
                                                             const HttpRequest& request) {
  if (const ProcessState state = state_; state != ProcessState::running) return verdict_on({describe(state)});
  if (self_service_) {
    auto handler = self_service_->log_in(given, request);
    if (handler || handler.error().status != 401 || !kafka_logins_) return handler;
  }
  return kafka_logins_->log_in(given, request);
}

void AdminListener::audit_console_read(const MetricSources& sources, const HttpRequest& request,
                                       const std::string& topic) {
  if (state_ != ProcessState::running) return;
  std::shared_ptr<const Tenant> owner;
  sources.run_on(*services_.shards.front(), [&] { return find_owner(*services_.tenants, topic, owner); });
  if (!owner) return;
  const auth::Principal user{"User", request.user};
  const std::string client_id = ConsoleUser{request.user, request.peer}.client_id();
  services_.audit.staff_read({user, request.peer, kListenerName, client_id}, *owner, owner->to_client(topic));
}

HttpResponse AdminListener::respond(const HttpRequest& request) {
  if (request.path == Path{"metrics"}) return scrape(request);
  if (settings_.serves_only_metrics)
    return {.status = 403, .body = "Without TLS and authentication only /metrics and the health checks are served.\n"};
  return console_(request);
}

}  // namespace muir::server
