#pragma once

#include <memory>
#include <string>

#include "server/net/current_tls.h"
#include "server/runtime/pool.h"
#include "server/runtime/timer_wheel.h"
#include "wire/base/clock.h"
#include "wire/base/task.h"

namespace muir::server {

class TlsChange;

// Reloads the certificates and settings of the TLS listeners, and of the connections that this process opens, when the
// configuration changes and when the files that it names change: programs that renew certificates do not send
// AlterConfigs requests.  Existing connections keep their TLS context.  If new files or settings are not usable, the
// old ones stay, and one log line says why.
// Owner: the broker, on its first shard; files are read and keys derived on the thread pool.
class TlsReload {
 public:
  using ConfigPtr = std::shared_ptr<const BrokerConfig>;

  TlsReload(CurrentTls& tls, Pool& pool, const Clock& clock, ConfigPtr config)
      : tls_(tls), pool_(pool), clock_(clock), config_(std::move(config)) {}

  bool has_tls() const { return !tls_.is_empty(); }

  // Applies other settings than those that were loaded.  Blocks; called before the shards run.
  void begin_with(ConfigPtr config);

  // Makes watch() also check the files of a proxy's connections to the upstream cluster of each listener.
  void set_upstreams(CurrentTls::Clients upstreams) { upstreams_ = std::move(upstreams); }

  // Applies changed settings.
  Task<void> reload(ConfigPtr config);

  // Checks the files for changes once per interval, until stop().
  Task<void> watch(std::chrono::milliseconds interval);
  void stop();

 private:
  Task<void> look();
  Task<void> look_at_upstreams();
  void apply(const TlsChange& change);

  CurrentTls& tls_;
  Pool& pool_;
  const Clock& clock_;
  ConfigPtr config_;
  CurrentTls::Clients upstreams_;
  std::string refused_;  // The last logged reason why files or settings are not usable, so that each check does not log
                         // it again.
  Sleep* sleeping_ = nullptr;
  bool is_stopping_ = false;
};

}  // namespace muir::server
