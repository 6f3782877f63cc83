#include "server/process/node/broker_tenants.h"

#include <utility>

#include <fmt/format.h>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/dead_letter_queue.h"
#include "server/broker/share/share_services.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/handlers/tenant/tenant_apis.h"
#include "server/replica/cleaning/log_cleaner.h"
#include "server/transport/silence.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kLoadingPatience{10};

NodeDialer dialer_for(SharedServer& shared) {
  NodeDialer::Settings settings;
  settings.client_id = fmt::format("broker-{}-tenants", shared.config->node_id.value);
  settings.setup_timeout = shared.config->socket_connection_setup_timeout_ms;
  settings.silence_max = silence_max_between_brokers(shared.config->broker_session_timeout_ms);
  return {*shared.shards.front(), &shared.pool, shared.broker_security, std::move(settings)};
}

}  // namespace

ConfigResult<std::unique_ptr<BrokerTenants>> BrokerTenants::open(SharedServer& shared, Services& services) {
  auto configured = configured_tenants(*shared.config);
  if (!configured) return configured.error();
  if (tenant_listeners(*shared.config).empty()) return std::unique_ptr<BrokerTenants>();
  return std::unique_ptr<BrokerTenants>(new BrokerTenants(shared, services, std::move(*configured)));
}

BrokerTenants::BrokerTenants(SharedServer& shared, Services& services, std::vector<TenantChange> configured)
    : shared_(shared),
      apis_(tenant_apis(services.apis)),
      cache_(shared.shards.size(), tenant_listeners(*shared.config),
             std::chrono::milliseconds(shared.config->number("muir.tenants.usage.interval.ms"))),
      store_({*shared.config, shared.publisher, services.get<BrokerServices>().replicas, cache_, shared.pool},
             dialer_for(shared)),
      addresses_(services, [&shared](const std::string& listener) { return shared.tls.get()->of(listener); }) {
  services.tenants = &cache_;
  services.tenant_apis = &apis_;
  services.groups.add(store_);
  BrokerServices& broker = services.get<BrokerServices>();
  broker.groups.serve_tenants(cache_);
  broker.transactions.serve_tenants(cache_);
  broker.shares.coordinator->serve_tenants(cache_);
  broker.shares.dead_letters->serve_tenants(cache_);
  broker.replica_manager.cleaner().serve_tenants(cache_);
  history_.emplace(services, dialer_for(shared));
  upkeep_.emplace(services, std::move(configured));
}

Task<void> BrokerTenants::start() {
  upkeep_->start();
  watching_.spawn("check the addresses of tenants", addresses_.run());
  const bool is_alone = shared_.publisher.published()->cluster.brokers().size() == 1 &&
                        shared_.config->offsets_topic_replication_factor == 1;
  if (is_alone) co_await upkeep_->until_ready(kLoadingPatience);
}

Task<void> BrokerTenants::stop() {
  addresses_.stop();
  co_await upkeep_->stop();
  co_await watching_.close();
}

}  // namespace muir::server
