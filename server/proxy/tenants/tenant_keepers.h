#pragma once

#include <map>
#include <memory>
#include <string>

#include "server/proxy/proxy_settings.h"
#include "server/proxy/tenant_gate.h"

namespace muir::server {

class Pool;
class TenantKeeper;

// Has one TenantKeeper, which is a thread that runs OwnerRounds, for each upstream cluster that has tenants.
// Owner: the ProxyServer, on the main thread.
class TenantKeepers {
 public:
  // `pool` outlives this object.
  explicit TenantKeepers(Pool& pool);
  ~TenantKeepers();

  // Returns the gates for these settings.  A tenant that stays the same keeps its gate.
  TenantGatesOfListeners gates_for(const ProxySettings& settings) const;

  // Starts and ends keepers.  `gates` are the result of the last gates_for(), which the shards have now.
  void apply(const ProxySettings& settings, const TenantGatesOfListeners& gates);
  void stop();

 private:
  struct Running {
    std::unique_ptr<TenantKeeper> keeper;
    std::shared_ptr<const TenantGates> gates;
  };

  Pool& pool_;
  std::map<std::string, Running> running_;  // By the bootstrap servers and the topic.
};

}  // namespace muir::server
