#include <algorithm>
#include <utility>

#include "server/config/broker_config.h"
#include "server/config/machine/memory_share.h"
#include "server/net/server.h"
#include "wire/base/check.h"

namespace muir::server {
namespace {

// Returns the memory limits for requests.  Kafka has no limit by default; here the default is a share of the memory.
RequestMemory::Limits request_memory(const BrokerConfig& config) {
  const std::int64_t all = config.queued_max_request_bytes;
  const std::int64_t bytes_max = all > 0 ? all : request_bytes_max_by_default();
  return {bytes_max, config.muir_queued_principal_request_max_bytes.value_or(std::max<std::int64_t>(1, bytes_max / 4))};
}

// The default is larger than Kafka's 50, which overflows when many clients connect at once: the kernel then drops
// connection attempts, and the clients retry after seconds.  net.core.somaxconn limits it.
constexpr std::int32_t kBacklogByDefault = 4096;

// Returns `value` if the operator has set `key`.
std::optional<std::int32_t> if_given(const BrokerConfig& config, const char* key, std::int32_t value) {
  return config.effective().contains(key) ? std::optional(value) : std::nullopt;
}

}  // namespace

NetServer::Options NetServer::Options::from(const BrokerConfig& config, ConnectionLimits limits) {
  Options options;
  options.connection.frame_bytes_max = static_cast<std::size_t>(config.socket_request_max_bytes);
  options.connection.unauthenticated_frame_bytes_max =
      static_cast<std::size_t>(config.muir_unauthenticated_request_max_bytes);
  options.connection.idle_max = config.connections_max_idle_ms;
  options.connection.authentication_max = config.muir_authentication_timeout_ms;
  options.connection.request_progress_max = config.muir_request_progress_timeout_ms;
  options.connection.response_progress_max = config.muir_response_progress_timeout_ms;
  options.has_threads = true;
  options.count = std::move(limits);
  options.inter_broker_listener = config.inter_broker_listener_name;
  options.quota_windows = {config.quota_window_num, config.quota_window_size_seconds * 1000};
  options.requests = request_memory(config);
  options.held_response_bytes_max = config.muir_held_response_max_bytes.value_or(held_response_bytes_max_by_default());
  options.backlog =
      if_given(config, "socket.listen.backlog.size", config.socket_listen_backlog_size).value_or(kBacklogByDefault);
  options.send_buffer_bytes = if_given(config, "socket.send.buffer.bytes", config.socket_send_buffer_bytes);
  options.receive_buffer_bytes =
      if_given(config, "socket.receive.buffer.bytes", config.socket_receive_buffer_bytes).value_or(-1);
  auto proxy_protocol = ProxyProtocolConfig::read(config.effective(), config.listeners);
  CHECK(proxy_protocol);  // BrokerConfig::load() has read the same keys.
  options.proxy_protocol = std::move(*proxy_protocol);
  return options;
}

}  // namespace muir::server
