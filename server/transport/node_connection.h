#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/runtime/shard.h"
#include "server/transport/api_version_table.h"
#include "server/transport/message_pair.h"
#include "server/transport/node_address.h"
#include "server/transport/node_error.h"
#include "server/transport/response_reader.h"
#include "server/transport/tls_transport.h"
#include "wire/base/task.h"
#include "wire/codec/writer.h"

namespace muir::server {

// Memory that the connections of one shard to other nodes share.
struct NodeBuffers {
  static constexpr std::size_t kScratchBytes = 64 * 1024;

  TlsWorkbench tls;
  OwnedBytes scratch = OwnedBytes(kScratchBytes);
};

// An established connection to another node.  Requests are sent at once; their responses arrive in the same order.
// After any failure every request fails, and the owner has to connect again.
// Used on one shard.  Shared by its owner, its requests and its own tasks.
class NodeConnection final : public std::enable_shared_from_this<NodeConnection>, private Timer {
 public:
  NodeConnection(Shard& shard, std::shared_ptr<NodeBuffers> buffers, std::unique_ptr<Transport> transport,
                 NodeAddress address, std::string client_id);
  ~NodeConnection() override;

  // Sends the request in the highest version that both sides support, up to `version_max`, and waits for its response.
  // After `timeout` the connection is closed, because a late response would be taken for that of a later request.
  // The same happens after `silence_max` without a byte while this response is the next one; zero sets no limit.
  // Returns the memory that the strings and records of the response are views of.
  Task<NodeResult<ResponseFrame>> exchange(MessagePair messages, std::chrono::milliseconds timeout,
                                           std::optional<std::int16_t> version_max = std::nullopt,
                                           std::chrono::milliseconds silence_max = {});

  // The same in exactly this version, without a check.
  Task<NodeResult<ResponseFrame>> exchange_in(std::int16_t version, MessagePair messages,
                                              std::chrono::milliseconds timeout,
                                              std::chrono::milliseconds silence_max = {});

  const NodeAddress& address() const { return address_; }
  const ApiVersionTable& versions() const { return versions_; }
  void set_versions(const ApiVersionTable& versions) { versions_ = versions; }

  // Returns whether the next request has a chance.  An idle connection that the node has closed has none.
  bool is_open();
  bool has_failed() const { return static_cast<bool>(failure_); }

  // Returns for how long no request has been in progress; nothing if one is.
  std::optional<Instant::duration> idle_time() const;

  // When the SASL session has to be renewed (KIP-368); Instant::max() if it does not expire.
  Instant next_login() const { return next_login_; }
  void set_next_login(Instant time) { next_login_ = time; }

  // Fails all requests.
  void close();

  // If more of an incomplete response has arrived since the last call, gives all requests `timeout` from now, and
  // returns true.
  bool extend_while_receiving(std::chrono::milliseconds timeout);

  // Returns how much of the next response has arrived.
  std::size_t arrived_bytes() const { return reader_.arrived_bytes(); }

  // Returns the transport of an idle connection.  This object must not be used afterwards.
  std::unique_ptr<Transport> release() { return std::move(transport_); }

  // Applies the limit of responses also to Fetch, for a node that is not trusted.
  void limit_fetch_responses() { limits_fetch_responses_ = true; }

 private:
  struct Waiting {
    Instant deadline;
    std::chrono::milliseconds silence_max;
    Completion<NodeResult<ResponseFrame>> response;
  };

  NodeError failed(NodeErrc errc, const std::string& what, const Error& why) const;
  Task<NodeResult<ResponseFrame>> send_frame(wire::Writer& writer, std::chrono::milliseconds timeout,
                                             std::chrono::milliseconds silence_max);
  void send(ByteView bytes);
  Result<std::size_t> send_some(ByteView bytes);
  static Task<void> send_rest(std::shared_ptr<NodeConnection> self);
  static Task<void> read_responses(std::shared_ptr<NodeConnection> self);
  Task<Result<ResponseFrame>> next_response();
  void fail(NodeError why);
  void lost(const Error& why);
  Instant next_deadline() const;
  void arm();
  void fired() override;

  Shard& shard_;
  const std::shared_ptr<NodeBuffers> buffers_;  // Outlives the transport.
  std::unique_ptr<Transport> transport_;
  const NodeAddress address_;
  const std::string client_id_;
  bool limits_fetch_responses_ = false;
  ApiVersionTable versions_;
  ResponseReader reader_;
  std::size_t partial_bytes_seen_ = 0;  // By the last extend_while_receiving().
  std::int32_t last_correlation_id_ = 0;
  std::vector<Waiting*> waiting_;  // Oldest first.
  Instant last_progress_;          // When bytes last moved, or a request found the connection idle.
  Instant next_login_ = Instant::max();
  bool is_reading_ = false;
  OwnedBytes unsent_;
  std::optional<NodeError> failure_;
};

}  // namespace muir::server
