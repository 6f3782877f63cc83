#include "server/process/plugins/plugin_threads.h"

#include "server/admin/cruise_control/reporter.h"
#include "server/admin/metrics/metrics_collector.h"
#include "server/client/plugins/disk_guard.h"
#include "server/kraft/channel/node_services.h"
#include "server/tenancy/quota/client_quota_manager.h"

namespace muir::server {

PluginThreads::PluginThreads() = default;
PluginThreads::~PluginThreads() { stop(); }

// BrokerConfig::load() has refused bad keys of the callback, and has warned of those of the reporter.
ConfigResult<std::unique_ptr<PluginThreads>> PluginThreads::open(const BrokerConfig& config) {
  std::unique_ptr<PluginThreads> plugins(new PluginThreads());
  if (auto quota = *StaticQuotaConfig::read(config.given()); config.is_broker && quota && quota->disk_guard) {
    auto client = PluginClient::open(quota->disk_guard->client);
    if (!client) return client.error();
    plugins->guard_config_ = std::move(*quota->disk_guard);
    plugins->guard_ = std::move(*client);
  }
  if (auto reporter = CruiseControlConfig::read(config); reporter && *reporter) {
    plugins->reporter_config_ = std::move(**reporter);
    if (auto client = PluginClient::open(plugins->reporter_config_.client))
      plugins->reporter_ = std::move(*client);
    else
      plugins->warning_ = CruiseControlConfig::disabled_by(client.error());
  }
  return plugins;
}

void PluginThreads::prepare(const MetricSources& sources, bool has_collector) {
  sources_.emplace(sources);
  if (!reporter_ || has_collector) return;
  collector_ = std::make_unique<MetricsCollector>(sources);
  sources.services.get<NodeServices>().publisher.subscribe(*collector_);
}

void PluginThreads::begin_to_measure() {
  if (collector_) collector_->attach();
}

void PluginThreads::set_produce_factor(double factor) const {
  Services& services = sources_->services;
  for (Shard* const shard : services.shards)
    sources_->run_on(*shard, [&] { return services.quotas.set_produce_factor(factor); });
}

ConfigResult<> PluginThreads::start() {
  const auto guard = [this] {
    guard_disks(guard_config_, *guard_, [this](double factor) { set_produce_factor(factor); });
  };
  const auto report = [this] { cruise_control::report_load(reporter_config_, *reporter_, *sources_); };
  ConfigResult<> started;
  if (guard_) started = guard_->start(guard);
  if (started && reporter_) started = reporter_->start(report);
  return started;
}

void PluginThreads::stop() {
  if (guard_) guard_->stop();
  if (reporter_) reporter_->stop();
}

}  // namespace muir::server
