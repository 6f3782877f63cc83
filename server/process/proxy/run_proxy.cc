#include "server/process/proxy/run_proxy.h"

#include <chrono>
#include <ctime>
#include <optional>
#include <utility>

#include <signal.h>

#include "server/process/proxy/proxy_server.h"
#include "server/process/start/configuration_file.h"
#include "server/process/start/service_process.h"
#include "server/proxy/proxy_file.h"
#include "server/runtime/log.h"
#include "server/runtime/stop_signals.h"
#include "server/runtime/troubles.h"

namespace muir::server {
namespace {

// Reloads the file of a running proxy.  Owner: the main thread.
class Reloader {
 public:
  Reloader(ProxyFile& file, ProxyServer& proxy) : file_(file), proxy_(proxy) {}

  void reload() {
    file_.read();
    apply();
  }

  // A file that is being written can be valid and lack its last ACLs.  So it must be the same in two checks.
  void reload_if_changed() {
    const bool had_changed = std::exchange(has_changed_, file_.read());
    if (had_changed && !has_changed_) apply();
  }

 private:
  void apply() {
    has_changed_ = false;
    auto settings = file_.load(&proxy_.settings());
    const ConfigResult<> applied = settings ? proxy_.reload(std::move(*settings)) : ConfigResult<>(settings.error());
    troubles().set(Job::unapplied_file, file_.path(), applied ? "" : applied.error().message);
    if (applied) return log_info("Reloaded the configuration", field("file", file_.path()));
    log_error("Failed to reload the configuration, and kept the old one", field("file", file_.path()),
              field("why", applied.error().message));
  }

  ProxyFile& file_;
  ProxyServer& proxy_;
  bool has_changed_ = false;  // In the last check.
};

int start_and_serve_proxy(const ProxyArguments& arguments) {
  sigset_t signals = stop_signals();
  sigaddset(&signals, SIGHUP);
  sigaddset(&signals, SIGUSR2);
  prepare_to_serve(signals);
  ProxyFile file(arguments.file, arguments.overrides);
  auto settings = file.load(nullptr);
  if (!settings) return fail(settings.error().message);
  ProxyServer proxy(std::move(*settings));
  if (const auto started = proxy.start(); !started) {
    proxy.stop();
    return fail(started.error().message);
  }
  notify("READY=1");
  Reloader reloader(file, proxy);
  for (SignalWait wait(signals);;) {
    proxy.check_addresses();
    const int signal = wait.next(proxy.settings().reload_interval);
    if (signal == SIGTERM || signal == SIGINT) break;
    if (signal == SIGHUP) reloader.reload();
    if (signal == SIGUSR2) log_warn("Ignored SIGUSR2: a proxy cannot be upgraded in place. Restart it instead");
    if (signal < 0 && proxy.settings().reload_interval.count() > 0) reloader.reload_if_changed();
  }
  notify("STOPPING=1");
  proxy.stop();
  return 0;
}

}  // namespace

int run_proxy(const ProxyArguments& arguments) {
  return fail_without_threads([&arguments] { return start_and_serve_proxy(arguments); });
}

}  // namespace muir::server
