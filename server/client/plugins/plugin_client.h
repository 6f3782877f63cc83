#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include "server/client/connection/dialer.h"
#include "server/config/plugin_client_config.h"

namespace muir::server {

// The thread on which a built-in plug-in is a blocking client of its cluster.  No shard waits for it.
// Owner: the plug-in, on the main thread.
class PluginClient {
 public:
  // For a connection, and for each request of its login.
  static constexpr std::chrono::seconds kTimeout{10};

  // Reads the stores and the login that the settings name.  Connects to nothing.
  static ConfigResult<std::unique_ptr<PluginClient>> open(const PluginClientConfig& config);

  PluginClient(const PluginClientConfig& config, std::shared_ptr<const NodeSecurity> security);
  ~PluginClient() { stop(); }

  // Runs `work` on the thread.  Fails if the system refuses another thread.
  ConfigResult<> start(std::function<void()> work);

  // Makes all calls of the dialer fail and pause() return false, and waits until `work` has returned.
  void stop();

  // Blocks for this time.  Returns false if `work` has to return.
  bool pause(Instant::duration time);
  bool is_stopping() const { return stop_.stop_requested(); }

  const std::string& bootstrap_servers() const { return bootstrap_servers_; }
  const Dialer& dialer() const { return dialer_; }

 private:
  const std::string bootstrap_servers_;
  Pool pool_{0};  // With a pool, even one without threads, the dialer's look-ups of host names can be interrupted.
  const Dialer dialer_;
  std::stop_source stop_;
  std::thread thread_;
};

}  // namespace muir::server
