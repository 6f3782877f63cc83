#include "server/tenancy/tenant/listener_marks.h"

#include <algorithm>

#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

std::string mark_of_listener(const std::string& listener) { return "muir.tenants.listener." + listener; }

}  // namespace

SupportedFeatures listener_marks(const MetadataImage& stored, const BrokerConfig& broker) {
  std::vector<std::string> listeners = tenant_listeners(broker);
  if (!listeners.empty() || !broker.given().contains("muir.tenants.listeners"))
    std::ranges::copy(unserved_listeners(stored, broker), std::back_inserter(listeners));
  SupportedFeatures marks;
  for (const std::string& listener : listeners) marks.emplace(mark_of_listener(listener), FeatureRange{0, 1});
  return marks;
}

// The inter-broker listener cannot have tenants, and the broker cannot work without it.
bool is_unserved(const MetadataImage& cluster, const BrokerConfig& broker, const std::string& listener) {
  const std::string mark = mark_of_listener(listener);
  const auto has_mark = [&mark](const auto& one) { return one.second->features.contains(mark); };
  return std::ranges::any_of(cluster.cluster.brokers(), has_mark) && listener != broker.inter_broker_listener_name &&
         std::ranges::count(tenant_listeners(broker), listener) == 0;
}

std::set<std::string> unserved_listeners(const MetadataImage& cluster, const BrokerConfig& broker) {
  std::set<std::string> names;
  const BrokerRegistration* const own = cluster.cluster.broker(broker.node_id);
  if (own == nullptr) return names;
  for (const NodeEndpoint& endpoint : own->listeners)
    if (is_unserved(cluster, broker, endpoint.name)) names.insert(endpoint.name);
  return names;
}

}  // namespace muir::server
