#pragma once

#include <cstdint>
#include <optional>

namespace muir::server {

// Sets the options of an accepted socket.  `send_buffer_bytes` is socket.send.buffer.bytes, if the operator has set it.
void set_socket_options(int fd, std::optional<std::int32_t> send_buffer_bytes, bool has_tls);

// Returns the size of the send buffer if the operator has set none; -1 leaves it to the kernel.  A large buffer saves
// calls of sendfile.  With TLS it costs more than it saves, so TLS gets Kafka's default (docs/operate/capacity.md).
std::int32_t default_send_buffer_bytes(bool has_tls);

}  // namespace muir::server
