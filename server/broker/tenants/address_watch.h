#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "server/broker/tenants/tenant_store.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/tenant_addresses.h"

namespace muir::server {

// Returns the listeners for tenants of all registered brokers.  Runs on the first shard.
TenantEndpoints tenant_endpoints(const Services& services);

// Tells the other brokers which names the certificates of this broker's listeners have, and reports the tenants whose
// clients cannot connect as troubles.
// Owner: the broker.  All functions run on the first shard.
class AddressWatch {
 public:
  // Returns null for a listener without TLS.
  using TlsOfListener = std::function<std::shared_ptr<const auth::TlsContext>(const std::string& listener)>;

  // `services` have the TenantStore, and outlive this object.
  AddressWatch(Services& services, TlsOfListener tls_of)
      : services_(services), tls_of_(std::move(tls_of)), pauses_(*services.shards.front()) {}

  // Runs until stop().
  Task<void> run();
  void stop() { pauses_.stop(); }

 private:
  struct Listener {
    std::shared_ptr<const auth::TlsContext> tls;
    std::optional<std::string> names;
  };

  TenantRecords missing_notes(const TenantTable& table);

  Services& services_;
  const TlsOfListener tls_of_;
  std::map<std::string, Listener> listeners_;
  AddressTroubles troubles_;
  Periodic pauses_;
};

}  // namespace muir::server
