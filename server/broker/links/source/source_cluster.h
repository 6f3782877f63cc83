#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/broker/client/cluster_client.h"
#include "server/broker/links/source/link_settings.h"
#include "server/broker/links/source/source_layout.h"
#include "server/metadata/calls/link_call.h"
#include "server/metadata/links/link_record.h"

namespace muir::server {

struct SourceEnd {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;

  bool operator==(const SourceEnd&) const = default;
};
using SourceEnds = std::map<std::pair<std::string, std::int32_t>, SourceEnd>;

// The client with which a link reaches its source, which is Kafka 2.1 or later.  It has the source's names and ids.
// Concurrent calls to a node use separate connections, up to kConnectionsPerNode.  The source is not trusted.
// Used on one shard.  A call keeps the object alive.
class SourceCluster final : public ClusterClient, public std::enable_shared_from_this<SourceCluster> {
 public:
  static constexpr std::chrono::milliseconds kTimeout{15'000};
  static constexpr std::size_t kConnectionsPerNode = 4;

  // Loads the stores and the login on `pool`, and makes no connection.
  static Task<LinkResult<std::shared_ptr<SourceCluster>>> open(Shard& shard, Pool& pool, LinkRecord link);

  SourceCluster(const NodeDialer& dialer, LinkSettings settings, std::shared_ptr<RemoteCluster> cluster);

  // Fails all calls, also later ones.  Their callers may be resumed before it returns.
  void close();
  bool is_closed() const { return is_closed_; }

  // Requests the metadata of all topics, or of these; an empty list gets only the brokers.  Fails if another cluster
  // responds than the link's, or than the one that responded first.
  Task<LinkResult<>> refresh();
  Task<LinkResult<>> refresh(std::vector<std::string> topics);

  // The same from one node, into a layout of the caller.  `topics` is null for all.
  Task<LinkResult<>> read_layout(NodeId node, const std::vector<std::string>* topics, SourceLayout& into);

  // Pointers into the layout are valid until the caller suspends.
  const SourceLayout& layout() const { return layout_; }
  const std::string& cluster_id() const { return layout_.cluster_id; }
  const LinkSettings& settings() const { return settings_; }
  Leader leader_of(const NamedPartition& partition) const override;

  // Sends a request once, in the highest common version up to `version_max`.  The error is final only if the node lacks
  // the API.  With kNoNode it tries the nodes in turn, so the request must be repeatable.  `request` outlives the call.
  template <class Response, class Request>
  Task<LinkResult<Received<Response>>> call(NodeId node, const Request& request,
                                            std::optional<std::int16_t> version_max = std::nullopt,
                                            std::chrono::milliseconds timeout = kTimeout) {
    Received<Response> received;
    auto frame = co_await exchange(node, MessagePair(request, received.message), version_max, timeout);
    if (!frame) co_return frame.error();
    received.frame = std::move(*frame);
    co_return std::move(received);
  }
  template <class Response, class Request>
  Task<LinkResult<Received<Response>>> call_any(const Request& request,
                                                std::optional<std::int16_t> version_max = std::nullopt) {
    return call<Response>(kNoNode, request, version_max);
  }
  Task<LinkResult<ResponseFrame>> exchange(NodeId node, MessagePair messages, std::optional<std::int16_t> version_max,
                                           std::chrono::milliseconds timeout);

  // Returns the highest version of an API that the node, or for kNoNode any node, has in common with us, or -1.
  Task<LinkResult<std::int16_t>> version_of(NodeId node, wire::ApiKey api);

  // Returns whether the source is a release of Muir that does so: see kafka_probe.h.
  Task<LinkResult<bool>> shows_its_clock();
  // Fails with a final error for Apache Kafka, which does not get the call.
  Task<LinkReply> call_link(LinkCall link_call);
  // Returns the salts of the tenants of a Muir, by their prefixes.
  Task<LinkResult<std::map<std::string, std::int64_t>>> producer_id_salts();

  // Refreshes the topics, and returns the log end offset and the leader epoch of each of their partitions, from its
  // leader.  Fails unless it has all.
  Task<LinkResult<SourceEnds>> ends(std::vector<std::string> topics);

  // Returns the highest epoch up to `epoch` in the leader's log, and its end.  Both are -1 if the leader knows none.
  Task<LinkResult<SourceEnd>> epoch_end(std::string topic, std::int32_t partition, std::int32_t epoch);

  // Returns the highest of the ids that the brokers give to a new producer, or -1 if none does.
  Task<std::int64_t> newest_producer_id();

 private:
  struct Lane {
    Lane(NodeDialer& dialer, const NodeAddress& address) : client(dialer, address) {}
    NodeClient client;
    int calls = 0;
  };

  Task<CallResult<ResponseFrame>> send(NodeId leader, MessagePair messages, std::chrono::milliseconds wait) override;
  Task<LinkResult<ResponseFrame>> exchange_at(NodeAddress address, MessagePair messages,
                                              std::optional<std::int16_t> version_max,
                                              std::chrono::milliseconds timeout);
  std::shared_ptr<Lane> lane_to(const NodeAddress& address);

  NodeDialer dialer_;
  const LinkSettings settings_;
  const std::shared_ptr<RemoteCluster> cluster_;
  SourceLayout layout_;
  std::multimap<std::string, std::shared_ptr<Lane>> lanes_;  // By address.
  Instant turn_end_;
  bool is_closed_ = false;
  bool has_shown_clock_ = false;
};

// Returns the error for a call without a response, or else `rejection`.
LinkError to_link_error(const CallError& error, LinkError rejection);

// Returns text of the source in a form that is safe in a message: short, and of printable ASCII.
std::string printable_source_text(std::string_view text);

}  // namespace muir::server
