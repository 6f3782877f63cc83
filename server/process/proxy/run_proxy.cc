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

  // Returns the longest wait until the next call of check().  Zero sets no limit.
  std::chrono::milliseconds interval() const {
    const auto interval = proxy_.settings().reload_interval;
    return waiting_ && (interval.count() == 0 || interval > kRetryInterval) ? kRetryInterval : interval;
  }

  void check() {
    if (proxy_.settings().reload_interval.count() > 0) reload_if_changed();
    if (!waiting_ || system_clock().now() < next_retry_) return;
    const ConfigResult<> applied = proxy_.reload(*waiting_);
    next_retry_ = system_clock().now() + kRetryInterval;
    if (proxy_.waits_for_upstream()) return;
    waiting_.reset();
    report(applied);
  }

 private:
  static constexpr std::chrono::milliseconds kRetryInterval{1000};

  void apply() {
    has_changed_ = false;
    waiting_.reset();
    auto settings = file_.load(&proxy_.settings());
    const ConfigResult<> applied = settings ? proxy_.reload(*settings) : ConfigResult<>(settings.error());
    if (settings && proxy_.waits_for_upstream()) waiting_ = std::move(*settings);
    if (!applied) proxy_.remove_access(access_removals(proxy_.settings(), file_.keys(proxy_.settings().file)));
    report(applied);
  }

  void report(const ConfigResult<>& applied) {
    troubles().set(Job::unapplied_file, file_.path(), applied ? "" : applied.error().message);
    if (applied) return log_info("Reloaded the configuration", field("file", file_.path()));
    log_error("Failed to reload the configuration, and kept the old one", field("file", file_.path()),
              field("why", applied.error().message));
  }

  ProxyFile& file_;
  ProxyServer& proxy_;
  bool has_changed_ = false;              // In the last check.
  std::optional<ProxySettings> waiting_;  // They apply when the upstream cluster accepts their credentials.
  Instant next_retry_{};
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
    const int signal = wait.next(reloader.interval());
    if (signal == SIGTERM || signal == SIGINT) break;
    if (signal == SIGHUP) reloader.reload();
    if (signal == SIGUSR2) log_warn("Ignored SIGUSR2: a proxy cannot be upgraded in place. Restart it instead");
    if (signal < 0) reloader.check();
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
