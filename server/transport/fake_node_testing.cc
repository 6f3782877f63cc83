#include "server/transport/fake_node_testing.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "server/transport/errc.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/registry.h"
#include "wire/schema/request_header.h"
#include "wire/schema/response_header.h"

namespace muir::server {
namespace {

constexpr auto kApiVersions = static_cast<std::int16_t>(wire::ApiKey::API_VERSIONS);

}  // namespace

FakeNode::FakeNode(Shard& shard) : shard_(shard) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  CHECK(::bind(fd, reinterpret_cast<sockaddr*>(&address), size) == 0 && ::listen(fd, 16) == 0);
  CHECK(::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  port_ = ntohs(address.sin_port);
  listener_ = std::make_unique<WatchedSocket>(shard_.sockets(), fd);
  on<wire::ApiVersionsRequest, wire::ApiVersionsResponse>([this](const wire::ApiVersionsRequest&) {
    wire::ApiVersionsResponse response;
    for (const auto& [key, handler] : handlers_) {
      const auto versions = wire::find_request(static_cast<wire::ApiKey>(key))->versions;
      auto& api = response.api_keys.emplace_back();
      api.api_key = key;
      api.min_version = versions.min;
      api.max_version = versions.max;
    }
    return response;
  });
  shard_.tasks().spawn("fake node", accept_connections());
}

FakeNode::~FakeNode() {
  listener_->close();
  close_connections();
  while (shard_.tasks().size() > 0) shard_.run_turn();
}

void FakeNode::close_connections() {
  for (const auto& transport : std::exchange(open_, {})) transport->close();
}

Task<void> FakeNode::accept_connections() {
  for (;;) {
    SocketWait ready(*listener_, SocketWait::readable);
    const bool is_open = co_await ready;
    if (!is_open) co_return;
    const int fd = ::accept4(listener_->fd(), nullptr, nullptr, SOCK_CLOEXEC);
    if (fd < 0) {
      listener_->read_all();
      continue;
    }
    ++connections_made_;
    std::shared_ptr<Transport> transport = plain_transport(shard_, fd);
    open_.push_back(transport);
    shard_.tasks().spawn("serve", serve(transport, connections_made_));
  }
}

// A request has the same frame as a response.
Task<void> FakeNode::serve(std::shared_ptr<Transport> transport, int number) {
  ResponseReader reader;
  OwnedBytes scratch(4096);
  for (;;) {
    const auto frame = reader.next(*transport, scratch);
    if (!frame) break;
    if (!*frame) {
      const auto readable = co_await transport->wait_readable();
      if (!readable) break;
      continue;
    }
    if (is_silent_ || number <= forgotten_) continue;
    OwnedBytes response = respond_to((*frame)->bytes());
    const bool is_delayed =
        delay_.count() > 0 && load_big_endian<std::int16_t>((*frame)->bytes().data()) != kApiVersions;
    if (is_delayed) co_await sleep_until(shard_.clock().now() + delay_);
    const iovec piece{response.data(), response.size()};
    static_cast<void>(transport->try_write({&piece, 1}));
  }
  transport->close();
}

OwnedBytes FakeNode::respond_to(ByteView frame) {
  const auto key = load_big_endian<std::int16_t>(frame.data());
  const auto version = load_big_endian<std::int16_t>(frame.data() + 2);
  const auto api = static_cast<wire::ApiKey>(key);
  wire::Reader reader(frame);
  wire::RequestHeader header;
  CHECK(decode(reader, *wire::request_header_version(api, version), header));
  wire::Writer writer;
  writer.reserve_int32();
  wire::ResponseHeader response_header;
  response_header.correlation_id = header.correlation_id;
  CHECK(encode(writer, *wire::response_header_version(api, version), response_header));
  handlers_.at(key)(version, frame.last(reader.remaining()), writer);
  writer.patch_int32(0, static_cast<std::int32_t>(writer.size() - 4));
  return writer.take();
}

}  // namespace muir::server
