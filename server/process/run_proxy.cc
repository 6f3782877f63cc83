#include "server/process/run_proxy.h"

#include <chrono>
#include <ctime>
#include <optional>
#include <utility>

#include <signal.h>

#include "server/config/settings_file.h"
#include "server/process/configuration_file.h"
#include "server/process/proxy_server.h"
#include "server/process/service_process.h"
#include "server/runtime/log.h"
#include "server/runtime/stop_signals.h"

namespace muir::server {
namespace {

ConfigResult<ProxySettings> parse(const ConfigResult<GivenSettings>& given) {
  if (!given) return given.error();
  auto settings = ProxySettings::read(given->keys);
  if (!settings) return settings;
  for (const std::string& warning : given->warnings) log_warn(warning);
  for (const std::string& warning : settings->warnings) log_warn(warning);
  return settings;
}

// Reloads the file of a running proxy.  Owner: the main thread.
class Reloader {
 public:
  Reloader(const ProxyArguments& arguments, ProxyServer& proxy)
      : arguments_(arguments), proxy_(proxy), tried_(proxy.settings().file) {}

  void reload() { apply(read()); }

  // A file that is being written can be valid and lack its last ACLs.  So it must be the same in two checks.
  void reload_if_changed() {
    const auto given = read();
    const ConfigMap contents = contents_of(given);
    const bool is_stable = std::exchange(seen_, contents) == contents;
    if (is_stable && contents != tried_) apply(given);
  }

 private:
  ConfigResult<GivenSettings> read() const { return read_settings_file(arguments_.file, arguments_.overrides); }

  static ConfigMap contents_of(const ConfigResult<GivenSettings>& given) {
    return given ? given->keys : ConfigMap{{"", given.error().message}};
  }

  void apply(const ConfigResult<GivenSettings>& given) {
    tried_ = contents_of(given);
    auto settings = parse(given);
    const ConfigResult<> applied = settings ? proxy_.reload(std::move(*settings)) : ConfigResult<>(settings.error());
    if (applied) return log_info("Reloaded the configuration", field("file", arguments_.file));
    log_error("Failed to reload the configuration, and kept the old one", field("file", arguments_.file),
              field("why", applied.error().message));
  }

  const ProxyArguments& arguments_;
  ProxyServer& proxy_;
  ConfigMap seen_;   // In the last check.
  ConfigMap tried_;  // In the last reload, so that an invalid file is reported once.
};

// Returns one of the signals, or -1 if none has arrived within `interval`.  Zero sets no limit.
int next_signal(const sigset_t& signals, std::chrono::milliseconds interval) {
  if (interval.count() == 0) return ::sigwaitinfo(&signals, nullptr);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(interval);
  const timespec limit{seconds.count(), std::chrono::nanoseconds(interval - seconds).count()};
  return ::sigtimedwait(&signals, nullptr, &limit);
}

int start_and_serve_proxy(const ProxyArguments& arguments) {
  sigset_t signals = stop_signals();
  sigaddset(&signals, SIGHUP);
  sigaddset(&signals, SIGUSR2);
  prepare_to_serve(signals);
  auto settings = parse(read_settings_file(arguments.file, arguments.overrides));
  if (!settings) return fail(settings.error().message);
  ProxyServer proxy(std::move(*settings));
  if (const auto started = proxy.start(); !started) {
    proxy.stop();
    return fail(started.error().message);
  }
  notify("READY=1");
  Reloader reloader(arguments, proxy);
  for (;;) {
    const int signal = next_signal(signals, proxy.settings().reload_interval);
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
