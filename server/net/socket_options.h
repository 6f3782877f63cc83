#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace muir::server {

// Sets the options of an accepted socket.  `send_buffer_bytes` is socket.send.buffer.bytes, if the operator has set it.
void set_socket_options(int fd, std::optional<std::int32_t> send_buffer_bytes, bool has_tls);

// Returns the size of the send buffer if the operator has set none; -1 leaves it to the kernel.  A large buffer saves
// calls of sendfile.  With TLS or BBR it costs more than it saves, so those get Kafka's default
// (docs/operate/capacity.md).
std::int32_t default_send_buffer_bytes(std::string_view congestion_control, bool has_tls);

}  // namespace muir::server
