#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "server/admin/http/http_server.h"
#include "server/admin/metrics/metrics_collector.h"

namespace muir::server {

class CatchUp;
class KafkaLogins;
class SelfService;
class StatusServer;
class TrafficRecorder;
struct StatusPort;

// The states of Kafka's brokers, with its numbers.  A controller and a proxy are never in recovery.
enum class ProcessState : std::uint8_t { starting = 1, recovery = 2, running = 3, handing_over = 6, shutting_down = 7 };

// muir.admin.listener: serves the health checks, the metrics and the console of a node or a proxy.  It also
// owns the status ports, which show the same state and metrics, and may exist without muir.admin.listener.
// Owner: the Node or the ProxyServer.  It outlives the threads of the shards.
class AdminListener {
 public:
  // Binds the ports and begins to serve.  Returns null if there are none.  Called before the shards run.
  // The console may connect to `listeners`, the advertised listeners of a broker.
  static ConfigResult<std::unique_ptr<AdminListener>> open(const MetricSources& sources,
                                                           const std::vector<Endpoint>& listeners = {});

  // Checks what can fail in open(), for an upgrade in place.  The running process has bound `held_ports`.
  static ConfigResult<> check(const BrokerConfig& config, const std::vector<std::int32_t>& held_ports);
  // Checks the same without binding a port.
  static ConfigResult<> check_settings(const BrokerConfig& config);

  AdminListener(const AdminListener&) = delete;
  AdminListener& operator=(const AdminListener&) = delete;
  ~AdminListener();

  std::vector<std::uint16_t> ports() const;

  // Called as soon as the shards run.
  void begin_to_measure() { collector_.attach(); }

  // `recovery` may be set on any thread; the others on the main thread.  Beyond `running` this waits for a scrape that
  // is in progress, and later ones do not use the shards.
  void set_state(ProcessState state);

  // Closes the ports and waits for the requests in progress.
  void close();

 private:
  AdminListener(const MetricSources& sources, const AdminSettings& settings);

  ConfigResult<> serve_admin_port(const MetricSources& sources, const std::vector<Endpoint>& listeners);
  ConfigResult<> serve_status_port(const StatusPort& port);
  std::optional<HttpResponse> respond_to_health_check(const HttpRequest& request) const;
  std::vector<std::string> reasons_not_to_be_ready() const;
  std::vector<std::string> problems() const;
  HttpResponse respond(const HttpRequest& request);
  HttpResponse scrape(const HttpRequest& request);
  HttpResponse scrape_tenant(const HttpRequest& request, const Tenant& tenant, const auth::Subject& user);
  BasicResult<HttpHandler, HttpResponse> log_in(const BasicCredentials& given, const HttpRequest& request);
  void audit_console_read(const MetricSources& sources, const HttpRequest& request, const std::string& topic);

  Services& services_;
  const AdminSettings settings_;
  AdminCredentials credentials_;
  MetricsCollector collector_;
  const std::unique_ptr<CatchUp> catch_up_;
  HttpHandler console_;
  std::unique_ptr<SelfService> self_service_;  // Null unless tenants are admitted.
  std::unique_ptr<KafkaLogins> kafka_logins_;  // Null unless the users of the cluster are admitted.
  const std::unique_ptr<TrafficRecorder> traffic_;
  std::atomic<ProcessState> state_{ProcessState::starting};
  std::unique_ptr<HttpServer> http_;  // Null without muir.admin.listener.
  std::vector<std::unique_ptr<StatusServer>> status_servers_;
};

}  // namespace muir::server
