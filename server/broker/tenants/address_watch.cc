#include "server/broker/tenants/address_watch.h"

#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/kraft/channel/node_services.h"
#include "server/runtime/pool.h"

namespace muir::server {
namespace {

std::string names_note_id(NodeId node, std::string_view listener) {
  return fmt::format("names.{}.{}", node.value, listener);
}

std::optional<std::string> noted_names(const TenantTable& table, NodeId node, std::string_view listener) {
  const auto found = table.notes().find(names_note_id(node, listener));
  return found == table.notes().end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

TenantEndpoints tenant_endpoints(const Services& services) {
  const TenantTable& table = services.get<TenantStore>().table();
  const ClusterImage& cluster = services.get<NodeServices>().publisher.published()->cluster;
  TenantEndpoints endpoints;
  for (const std::string& listener : tenant_listeners(services.config)) {
    for (const auto& [id, unused] : cluster.brokers()) {
      const NodeEndpoint* const advertised = cluster.broker(id)->listener(listener);
      const auto number = table.nodes().number_of(id.value);
      if (advertised == nullptr || !number) continue;
      endpoints.push_back({id.value, *number, listener, to_lower(advertised->host), std::nullopt});
      if (auto names = noted_names(table, id, listener)) endpoints.back().certificate.emplace(std::move(*names));
    }
  }
  return endpoints;
}

TenantRecords AddressWatch::missing_notes(const TenantTable& table) {
  constexpr std::size_t kNamesBytesMax = 256 << 10;  // A certificate with more is not checked.
  const NodeId self = services_.config.node_id;
  TenantRecords records;
  for (const std::string& name : tenant_listeners(services_.config)) {
    Listener& listener = listeners_[name];
    if (auto tls = tls_of_(name); tls != listener.tls) {
      listener = {std::move(tls), std::nullopt};
      if (listener.tls) listener.names = CertificateNames::of_listener(*listener.tls).list();
      if (listener.names && listener.names->size() > kNamesBytesMax) listener.names.reset();
    }
    if (noted_names(table, self, name) != listener.names)
      records.push_back(note_record(names_note_id(self, name), listener.names));
  }
  return records;
}

Task<void> AddressWatch::run() {
  constexpr std::chrono::milliseconds kPause{1000}, kPauseWithinCheck{20};
  TenantStore& store = services_.get<TenantStore>();
  for (bool is_running = true; is_running;) {
    bool is_complete = true;
    if (store.is_loaded()) static_cast<void>(co_await store.write(missing_notes(store.table())));  // Tried again.
    if (store.is_loaded()) {
      const auto tenants = store.table().last_set();
      const TenantEndpoints endpoints = tenant_endpoints(services_);
      const std::int64_t now = services_.clock.wall_ms();
      const auto update = [&] { return troubles_.update(tenants, endpoints, now); };
      is_complete = co_await services_.pool.run(update);
    }
    is_running = co_await pauses_.sleep(is_complete ? kPause : kPauseWithinCheck);
  }
}

}  // namespace muir::server
