#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/runtime/shard.h"
#include "server/transport/node_address.h"
#include "server/transport/response_reader.h"
#include "server/transport/transport.h"
#include "wire/base/bytes.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// For tests: a node that listens on the loopback, on the test's own shard, and responds as the test says.
class FakeNode {
 public:
  explicit FakeNode(Shard& shard);
  ~FakeNode();  // Ends its tasks.

  NodeAddress address() const { return {"127.0.0.1", port_}; }

  // Sets how requests of this type get a response.  Until then the node does not support them.
  template <class Request, class Response>
  void on(const std::function<Response(const Request&)>& respond) {
    handlers_[static_cast<std::int16_t>(Request::kApiKey)] = [respond](std::int16_t version, ByteView body,
                                                                       wire::Writer& writer) {
      Request request;
      wire::Reader reader(body);
      CHECK(decode(reader, version, request));
      CHECK(encode(writer, version, respond(request)));
    };
  }

  // Does not respond to requests any more, or does again.
  void set_silent(bool is_silent) { is_silent_ = is_silent; }

  // Does not respond on the connections that are open now, as behind a firewall that has dropped their state.
  void forget_connections() { forgotten_ = connections_made_; }

  // Holds each response back for this long, except those to ApiVersions.
  void set_delay(std::chrono::milliseconds delay) { delay_ = delay; }

  void close_connections();
  int connections_made() const { return connections_made_; }

 private:
  using Handler = std::function<void(std::int16_t version, ByteView body, wire::Writer& writer)>;

  Task<void> accept_connections();
  Task<void> serve(std::shared_ptr<Transport> transport, int number);
  OwnedBytes respond_to(ByteView frame);

  Shard& shard_;
  std::uint16_t port_ = 0;
  std::unique_ptr<WatchedSocket> listener_;
  std::vector<std::shared_ptr<Transport>> open_;
  std::map<std::int16_t, Handler> handlers_;
  bool is_silent_ = false;
  int connections_made_ = 0;
  int forgotten_ = 0;  // The connections up to this number.
  std::chrono::milliseconds delay_{0};
};

}  // namespace muir::server
