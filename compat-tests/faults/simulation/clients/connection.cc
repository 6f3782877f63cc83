#include "compat-tests/faults/simulation/clients/connection.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <thread>

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include "compat-tests/faults/simulation/system/journal.h"
#include "server/transport/request_frame.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
#include "wire/schema/sasl_authenticate_request.h"
#include "wire/schema/sasl_authenticate_response.h"
#include "wire/schema/sasl_handshake_request.h"
#include "wire/schema/sasl_handshake_response.h"

namespace muir::simulation {
namespace {

constexpr std::uint32_t kResponseFrameBytesMax = 64 << 20;

OwnedBytes encode_request_frame(const server::MessagePair& messages, std::int16_t version,
                                std::int32_t correlation_id) {
  wire::Writer writer;
  const bool is_encoded =
      server::begin_request_frame(writer, messages.api_key(), version, correlation_id, "simulation") &&
      messages.encode_request(writer, version);
  if (!is_encoded)
    violation("invalid request of a workload",
              fmt::format("{} version={}: {}", messages.request_name(), version, writer.error().message()));
  server::finish_request_frame(writer);
  return writer.take();
}

}  // namespace

bool Connection::exchange(const server::MessagePair& messages, std::int16_t version, Duration timeout) {
  const Deadline start = std::chrono::steady_clock::now();
  const Deadline deadline = start + timeout;
  if (socket_ && wait_for(POLLIN, start)) close();  // The peer has closed the idle connection.
  const bool is_ready = socket_ || (connect(deadline) && authenticate(deadline));
  if (is_ready && round_trip(messages, version, deadline, received_)) return true;
  note(fmt::format("{} request={} broker={}", is_ready ? "No response" : "Failed to connect", messages.request_name(),
                   address_.to_string()));
  close();
  std::this_thread::sleep_for(1ms);  // Time has to pass even if the failure is immediate.
  return false;
}

bool Connection::connect(Deadline deadline) {
  const addrinfo hints{.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(address_.host.c_str(), std::to_string(address_.port).c_str(), &hints, &found) != 0) return false;
  bool is_connected = false;
  for (const addrinfo* one = found; one != nullptr && !is_connected; one = one->ai_next) {
    socket_ = OwnedFd(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
    const bool has_begun =
        socket_ && (::connect(socket_.get(), one->ai_addr, one->ai_addrlen) == 0 || errno == EINPROGRESS);
    if (!has_begun || !wait_for(POLLOUT, deadline)) continue;
    int error = 0;
    socklen_t size = sizeof(error);
    is_connected = ::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0;
  }
  ::freeaddrinfo(found);
  return is_connected;
}

bool Connection::authenticate(Deadline deadline) {
  if (!login_) return true;
  OwnedBytes frame;  // The waiting request may have views into `received_`.
  const wire::SaslHandshakeRequest handshake{.mechanism = "PLAIN"};
  wire::SaslHandshakeResponse offer;
  if (!round_trip({handshake, offer}, 1, deadline, frame) || offer.error_code != wire::ErrorCode::NONE) return false;
  const std::string token = '\0' + login_->user + '\0' + login_->password;
  const wire::SaslAuthenticateRequest request{.auth_bytes = as_bytes(token)};
  wire::SaslAuthenticateResponse response;
  if (!round_trip({request, response}, 2, deadline, frame)) return false;
  if (response.error_code == wire::ErrorCode::NONE) return true;
  note(fmt::format("Failed to authenticate user={}: {}", login_->user, response.error_message.value_or("")));
  return false;
}

bool Connection::round_trip(const server::MessagePair& messages, std::int16_t version, Deadline deadline,
                            OwnedBytes& frame) {
  if (!send_all(encode_request_frame(messages, version, ++correlation_id_), deadline)) return false;
  std::array<std::byte, sizeof(std::uint32_t)> prefix{};
  if (!receive_all(prefix, deadline)) return false;
  const auto size = load_big_endian<std::uint32_t>(prefix.data());
  if (size > kResponseFrameBytesMax)
    violation("malformed response",
              fmt::format("{} of {} has {} bytes", messages.response_name(), address_.to_string(), size));
  frame.resize(size);
  if (!receive_all(frame, deadline)) return false;
  decode_frame(messages, version, frame);
  return true;
}

void Connection::decode_frame(const server::MessagePair& messages, std::int16_t version, ByteView frame) const {
  const auto fail = [&](std::string_view reason) {
    violation("malformed response", fmt::format("{} version={} broker={}: {}", messages.response_name(), version,
                                                address_.to_string(), reason));
  };
  const auto body = server::read_response_header(frame, messages.api_key(), version, correlation_id_);
  if (!body) fail(body.error().message);
  wire::Reader reader(*body);
  if (const auto decoded = messages.decode_response(reader, version); !decoded) fail(decoded.error().message());
  if (reader.remaining() != 0) fail("bytes follow the message");
}

bool Connection::send_all(ByteView bytes, Deadline deadline) const {
  while (!bytes.empty()) {
    const ssize_t count = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count < 0 && errno == EAGAIN && wait_for(POLLOUT, deadline)) continue;
    if (count <= 0) return false;
    bytes = bytes.subspan(static_cast<std::size_t>(count));
  }
  return true;
}

bool Connection::receive_all(MutableByteView bytes, Deadline deadline) const {
  while (!bytes.empty()) {
    const ssize_t count = ::recv(socket_.get(), bytes.data(), bytes.size(), 0);
    if (count < 0 && errno == EAGAIN && wait_for(POLLIN, deadline)) continue;
    if (count <= 0) return false;
    bytes = bytes.subspan(static_cast<std::size_t>(count));
  }
  return true;
}

bool Connection::wait_for(short events, Deadline deadline) const {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  pollfd watched{.fd = socket_.get(), .events = events};
  return ::poll(&watched, 1, static_cast<int>(std::max(left, 0ms).count())) > 0;
}

}  // namespace muir::simulation
