#include "server/process/upgrade/upgrade_check.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>

#include "server/broker/tenants/tenant_change.h"
#include "server/config/sasl_checks.h"
#include "server/config/tiering/tiered_store.h"
#include "server/kraft/quorum/format/credential_files.h"
#include "server/metadata/tiering/store_claim.h"
#include "server/net/listener_tls.h"
#include "server/net/listening_socket.h"
#include "server/process/admin/admin_listener.h"
#include "server/process/plugins/plugin_threads.h"
#include "server/process/start/connection_limits.h"
#include "server/process/start/login_checks.h"
#include "server/process/start/storage_directories.h"
#include "server/process/start/version.h"
#include "server/process/upgrade/upgrade_state.h"
#include "server/request/authorizers/authorizer_settings.h"
#include "server/request/login/strimzi/strimzi_start.h"
#include "server/runtime/child_process.h"
#include "server/runtime/stop_signals.h"
#include "storage/disk/posix_disk.h"

namespace muir::server {
namespace {

// The exit code is not enough: any program may end with 0.
constexpr std::string_view kConsent = "Ready to take over: muir ";
constexpr std::chrono::seconds kCheckMax{30};
constexpr int kPollMs = 5;
constexpr std::size_t kOutputBytesMax = 4096;

// Waits briefly for output, and keeps the last kOutputBytesMax of it.  Returns whether there was any.
bool read_output(int fd, std::string& output) {
  pollfd readable{fd, POLLIN, 0};
  if (::poll(&readable, 1, kPollMs) <= 0) return false;
  std::array<char, kOutputBytesMax> bytes{};
  const ssize_t count = ::read(fd, bytes.data(), bytes.size());
  if (count <= 0) return false;
  output.append(bytes.data(), static_cast<std::size_t>(count));
  output.erase(0, output.size() - std::min(output.size(), kOutputBytesMax));
  return true;
}

// Returns the status of the child.  The caller keeps the pipe's other end open, so that poll() waits.
ConfigResult<int> wait_for(pid_t pid, int fd, std::string& output) {
  const auto deadline = std::chrono::steady_clock::now() + kCheckMax;
  bool has_ended = false;
  int status = 0;
  while (std::chrono::steady_clock::now() < deadline && !is_stop_requested()) {
    if (!read_output(fd, output) && has_ended) return status;
    has_ended = has_ended || ::waitpid(pid, &status, WNOHANG) != 0;
  }
  if (!has_ended) {
    ::kill(-pid, SIGKILL);
    ::waitpid(pid, &status, 0);
  }
  if (is_stop_requested()) return invalid_config("the broker stops");
  return invalid_config(fmt::format("its check did not end within {} s", kCheckMax.count()));
}

// Parses VERSION[,PORT...].
ConfigResult<std::vector<std::int32_t>> parse_numbers(const std::string& text) {
  std::vector<std::int32_t> numbers;
  const char* const end = text.data() + text.size();
  for (const char* at = text.data();; ++at) {
    const auto parsed = std::from_chars(at, end, numbers.emplace_back());
    at = parsed.ptr;
    if (parsed.ec != std::errc() || (at != end && *at != ','))
      return invalid_config("--check-upgrade needs numbers: VERSION[,PORT...]");
    if (at == end) return numbers;
  }
}

ConfigResult<> check_listeners(const BrokerConfig& config, const std::vector<std::int32_t>& held_ports) {
  if (auto keytabs = check_keytabs(config); !keytabs) return keytabs.error();
  if (auto files = check_strimzi_files(config); !files) return files;
  if (auto authorizer = read_authorizer_settings(config.given()); !authorizer) return authorizer.error();
  if (auto tls = ListenerTls::load(config, system_clock()); !tls) return tls.error();
  ConnectionLimitsReader limits;
  limits.limits_of(config);
  if (!limits.unknown_hosts().empty()) {
    return invalid_config(fmt::format("max.connections.per.ip.overrides names hosts that do not resolve: {}",
                                      fmt::join(limits.unknown_hosts(), ", ")));
  }
  for (const Endpoint& endpoint : config.listeners) {
    Endpoint probe = endpoint;
    if (std::ranges::find(held_ports, endpoint.port) != held_ports.end()) probe.port = 0;
    const auto socket = ListeningSocket::open(probe, {});
    if (!socket) {
      return invalid_config(fmt::format("Cannot listen on {}://{}:{}: {}", endpoint.listener_name, endpoint.host,
                                        endpoint.port, socket.error().message()));
    }
    ::close(*socket);
  }
  return AdminListener::check(config, held_ports);
}

ConfigResult<> check(const ConfigurationSource& source, const std::string& request) {
  const auto numbers = parse_numbers(request);
  if (!numbers) return numbers.error();
  if (numbers->front() != UpgradeState::kVersion) {
    return invalid_config(
        fmt::format("The running broker writes version {} of the upgrade state, and this program reads "
                    "version {}: restart the broker instead",
                    numbers->front(), UpgradeState::kVersion));
  }
  const auto loaded = load_configuration(source);
  if (!loaded) return loaded.error();
  const BrokerConfig& config = loaded->config;
  storage::PosixDisk disk(holds_credentials);
  const auto directories = open_storage_directories(disk, config);
  if (!directories) return directories.error();
  if (auto logins = check_logins_of_running_node(config, directories->metadata_directory_id); !logins) return logins;
  if (config.is_broker)
    if (auto tenants = configured_tenants(config); !tenants) return tenants.error();
  if (config.is_broker && is_tiering_enabled(config)) {
    const auto store = open_tiered_store(config);
    if (!store) return store.error();
    if (!knows_store(config, *store))
      if (auto probed = probe_tiered_store(config); !probed) return probed.error();
  }
  if (auto plugins = PluginThreads::open(config); !plugins) return plugins.error();
  return check_listeners(config, {numbers->begin() + 1, numbers->end()});
}

}  // namespace

ConfigResult<> ask_successor(const std::string& program, std::vector<std::string> arguments,
                             const std::vector<std::uint16_t>& ports) {
  if (arguments.size() < 2) return invalid_config("the arguments of this process cannot be read");
  arguments.insert(arguments.begin() + 2,
                   fmt::format("--check-upgrade={},{}", UpgradeState::kVersion, fmt::join(ports, ",")));
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return invalid_config(last_system_error().message());
  const OwnedFd reading(pipe[0]);
  const OwnedFd writing(pipe[1]);
  const auto pid = start_child(program, std::move(arguments), {.output = writing.get(), .redirects_stderr = true});
  if (!pid) return invalid_config(fmt::format("it does not run: {}", pid.error().message()));
  std::string output;
  const auto status = wait_for(*pid, reading.get(), output);
  if (!status) return status.error();
  if (WIFSIGNALED(*status)) return invalid_config(fmt::format("its check was ended by signal {}", WTERMSIG(*status)));
  if (WEXITSTATUS(*status) == 0 && output.find(kConsent) != std::string::npos) return {};
  output.erase(output.find_last_not_of('\n') + 1);
  if (output.empty()) output = "no output";
  return invalid_config(fmt::format("its check ended with status {}: {}", WEXITSTATUS(*status), output));
}

int check_succession(const ConfigurationSource& source, const std::string& request) {
  if (const auto checked = check(source, request); !checked) return fail(checked.error().message);
  fmt::print("{}{}\n", kConsent, kVersion);
  return 0;
}

}  // namespace muir::server
