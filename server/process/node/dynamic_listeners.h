#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "server/net/server.h"
#include "server/process/start/shared_server.h"

namespace muir::server {

// Runs the checks of a start for a listener that dynamic settings add, and returns its TLS context.  Blocks.
ConfigResult<ListenerTls> load_added_listener(const BrokerConfig& config, const Endpoint& listener, const Clock& clock);

// Opens and closes the listeners of a broker as its dynamic settings say (KIP-226), except those for which
// is_fixed_listener() holds.  A listener that cannot be opened is logged, and tried again at the next change.
// Owner: the NodeListeners.  Runs on the first shard, in the background: metadata must not wait for a name server.
class DynamicListeners {
 public:
  using ConfigPtr = std::shared_ptr<const BrokerConfig>;

  // `net` has bound `bound`.  `inherited` has the sockets of the process before an upgrade in place, or is null; it
  // outlives start().
  DynamicListeners(SharedServer& shared, NetServer& net, const std::vector<Endpoint>& bound, Handover* inherited);

  // Notes the current settings.  They take effect from start() on.
  void follow(ConfigPtr config);

  // Makes the broker accept connections, on the listeners of the current settings.
  Task<void> start();

  // Returns when the listeners do not change any more.
  Task<void> stop();

  // Adds an entry for each open listener.  Call it after stop().
  void list_in(Handover& handover) const;

 private:
  Task<void> run();
  Task<void> close_removed();
  Task<void> close(std::string name);
  Task<ConfigResult<>> open(ConfigPtr config, Endpoint endpoint);
  std::string admission_of(const BrokerConfig& config, const Endpoint& endpoint) const;
  void warn_of_ignored_changes() const;

  SharedServer& shared_;
  NetServer& net_;
  Handover* inherited_;
  ConfigPtr wanted_;
  std::vector<Endpoint> open_;     // As they were configured when they were opened.
  std::set<std::string> removed_;  // To be closed, also if later settings have them again.
  bool has_work_ = true;
  bool is_running_ = true;  // Also before start(), so that follow() starts nothing.
  bool is_changing_net_ = false;
  bool is_stopping_ = false;
};

}  // namespace muir::server
