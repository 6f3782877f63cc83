#include "server/broker/links/source/source_cluster.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/metadata/calls/kafka_probe.h"
#include "server/metadata/calls/link_json.h"
#include "server/transport/client_tls.h"
#include "server/transport/remote_cluster.h"
#include "server/transport/tokens/token_login.h"
#include "wire/base/task_group.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;

constexpr std::size_t kAddressesPerCall = 5;
// A broker that is cut off from its controller still responds, with old metadata.  So the brokers take turns.
constexpr std::chrono::seconds kBrokerTurn{30};
constexpr std::int32_t kDebuggingReplica = -2;  // Gets the log end offset instead of the high watermark.

LinkResult<std::shared_ptr<const NodeSecurity>> load_source_security(LinkSettings settings) {
  if (const auto added = settings.add_secrets_of_file(); !added) return added.error();
  NodeSecuritySettings security = read_client_tls(settings.client_keys, settings.has_tls);
  if (settings.has_sasl) {
    auto login = load_client_login(settings.client_keys, {});
    if (!login) return LinkError{"The login for the source is not valid: " + login.error().message, true};
    security.login = std::move(*login);
  }
  auto loaded = NodeSecurity::load(security);
  if (!loaded) return LinkError{"The broker cannot use source.ssl.*: " + loaded.error().message, true};
  return std::move(*loaded);
}

LinkError source_failure(const NodeError& error) {
  return {"A request to the source failed: " + printable_source_text(error.message),
          error.code == NodeErrc::unsupported_request};
}

LinkError partition_failure(std::string_view topic, std::int32_t partition, ErrorCode error) {
  return {fmt::format("The source does not tell the end of {}-{}: {}.", topic, partition, wire::name(error))};
}

wire::MetadataRequest metadata_request(const std::vector<std::string>* topics) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.reset();
  if (topics == nullptr) return request;
  auto& listed = request.topics.emplace();
  for (const std::string& topic : *topics) listed.emplace_back().name = topic;
  return request;
}

// Sets the offsets of `led`.  Each epoch has one leader, so a node that accepts the epoch still leads.
Task<void> read_log_ends(SourceCluster& source, NodeId leader, SourceEnds& led, LinkResult<>& outcome) {
  wire::ListOffsetsRequest request{.replica_id = kDebuggingReplica};
  for (const auto& [key, end] : led) {
    if (request.topics.empty() || request.topics.back().name != key.first)
      request.topics.emplace_back().name = key.first;
    request.topics.back().partitions.push_back(
        {.partition_index = key.second, .current_leader_epoch = end.leader_epoch, .timestamp = -1});
  }
  const auto received = co_await source.call<wire::ListOffsetsResponse>(leader, request);
  if (!received) {
    outcome = received.error();
    co_return;
  }
  for (const auto& topic : received->message.topics) {
    for (const auto& one : topic.partitions) {
      const auto found = led.find({std::string(topic.name), one.partition_index});
      if (found == led.end()) continue;
      found->second.offset = one.offset;
      if (one.error_code != ErrorCode::NONE)
        outcome = partition_failure(topic.name, one.partition_index, one.error_code);
    }
  }
  for (const auto& [key, end] : led)
    if (outcome && end.offset < 0) outcome = partition_failure(key.first, key.second, ErrorCode::OFFSET_NOT_AVAILABLE);
}

// A broker that has never assigned an id first has to get a block of them.
Task<void> raise_to_new_producer(SourceCluster& source, NodeId broker, std::int64_t& highest) {
  constexpr int kAttempts = 4;
  constexpr milliseconds kPause{50};
  constexpr milliseconds kPatience{3'000};
  const wire::InitProducerIdRequest request{.transactional_id = std::nullopt, .transaction_timeout_ms = 60'000};
  const std::optional<std::int16_t> version = 1;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const auto received = co_await source.call<wire::InitProducerIdResponse>(broker, request, version, kPatience);
    if (!received) co_return;
    if (received->message.error_code == ErrorCode::NONE) highest = std::max(highest, received->message.producer_id);
    if (received->message.error_code != ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) co_return;
    co_await sleep_until(Shard::current()->clock().now() + kPause);
  }
}

}  // namespace

LinkError to_link_error(const CallError& error, LinkError rejection) {
  if (error.has_response()) return rejection;
  return {error.message, error.code == ErrorCode::UNSUPPORTED_VERSION};
}

std::string printable_source_text(std::string_view text) {
  constexpr std::size_t kTextBytesMax = 500;
  std::string shown(text.substr(0, kTextBytesMax));
  std::ranges::replace_if(shown, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
  return text.size() > kTextBytesMax ? shown + "..." : shown;
}

Task<LinkResult<std::shared_ptr<SourceCluster>>> SourceCluster::open(Shard& shard, Pool& pool, LinkRecord link) {
  auto settings = LinkSettings::read(link.settings);
  if (!settings) co_return settings.error();
  const auto load = [&settings] { return load_source_security(*settings); };
  const auto security = co_await pool.run(load);
  if (!security) co_return security.error();
  const RemoteCluster::Settings known{
      .bootstrap_servers = settings->bootstrap, .id = link.source_cluster_id, .keeps_to_a_broker = true};
  const NodeDialer::Settings dialing{.client_id = "muir-link-" + link.name,
                                     .setup_timeout = kTimeout / 3,
                                     .login_timeout = kTimeout * 2 / 3,
                                     .remote = std::make_shared<RemoteCluster>(known)};
  co_return std::make_shared<SourceCluster>(NodeDialer(shard, &pool, *security, dialing), std::move(*settings),
                                            dialing.remote);
}

SourceCluster::SourceCluster(const NodeDialer& dialer, LinkSettings settings, std::shared_ptr<RemoteCluster> cluster)
    : dialer_(dialer),
      settings_(std::move(settings)),
      cluster_(std::move(cluster)),
      turn_end_(dialer_.shard().clock().now() + kBrokerTurn) {}

void SourceCluster::close() {
  const auto self = shared_from_this();
  is_closed_ = true;
  for (const auto& [address, lane] : std::exchange(lanes_, {})) lane->client.close();
}

std::shared_ptr<SourceCluster::Lane> SourceCluster::lane_to(const NodeAddress& address) {
  const std::string key = address.to_string();
  const auto [first, last] = lanes_.equal_range(key);
  const auto best = std::ranges::min_element(first, last, {}, [](const auto& one) { return one.second->calls; });
  if (best != last && (best->second->calls == 0 || lanes_.count(key) >= kConnectionsPerNode)) return best->second;
  return lanes_.emplace(key, std::make_shared<Lane>(dialer_, address))->second;
}

Task<LinkResult<ResponseFrame>> SourceCluster::exchange_at(NodeAddress address, MessagePair messages,
                                                           std::optional<std::int16_t> version_max,
                                                           milliseconds timeout) {
  if (is_closed_) co_return LinkError{"The connections to the source were closed."};
  const std::shared_ptr<Lane> lane = lane_to(address);
  ++lane->calls;
  auto frame = co_await lane->client.exchange(messages, timeout, version_max);
  --lane->calls;
  const bool has_failed = !frame && frame.error().code != NodeErrc::unsupported_request;
  cluster_->note(address, has_failed ? frame.error() : NodeResult<>(), dialer_.shard().clock().now());
  if (frame) co_return std::move(*frame);
  co_return source_failure(frame.error());
}

Task<LinkResult<ResponseFrame>> SourceCluster::exchange(NodeId node, MessagePair messages,
                                                        std::optional<std::int16_t> version_max, milliseconds timeout) {
  const auto self = shared_from_this();
  std::vector<NodeAddress> candidates;
  if (node == kNoNode) {
    candidates = cluster_->candidates(dialer_.shard().clock().now());
    candidates.resize(std::min(candidates.size(), kAddressesPerCall));
  } else if (const NodeAddress* const address = layout_.address_of(node)) {
    candidates.push_back(*address);
  }
  const Instant deadline = dialer_.shard().clock().now() + 2 * timeout;
  LinkError error{fmt::format("The broker {} of the source is not running.", node.value)};
  for (const NodeAddress& address : candidates) {
    auto frame = co_await exchange_at(address, messages, version_max, timeout);
    if (frame) co_return std::move(frame);
    error = frame.error();
    if (error.is_final || dialer_.shard().clock().now() >= deadline) break;
  }
  co_return error;
}

ClusterClient::Leader SourceCluster::leader_of(const NamedPartition& partition) const {
  const SourceTopic* const topic = layout_.topic(partition.topic);
  const SourcePartition* const known = layout_.partition(partition.topic, partition.index.value);
  return known == nullptr ? Leader() : Leader{topic->id, known->leader, Epoch{known->leader_epoch}};
}

Task<CallResult<ResponseFrame>> SourceCluster::send(NodeId leader, MessagePair messages, milliseconds /*wait*/) {
  if (leader == kNoNode) co_return no_leader();
  auto frame = co_await exchange(leader, messages, std::nullopt, kTimeout);
  if (frame) co_return std::move(*frame);
  const LinkError& error = frame.error();
  co_return CallError{error.is_final ? ErrorCode::UNSUPPORTED_VERSION : ErrorCode::NETWORK_EXCEPTION, error.message};
}

Task<LinkResult<>> SourceCluster::read_layout(NodeId node, const std::vector<std::string>* topics, SourceLayout& into) {
  const auto self = shared_from_this();
  const wire::MetadataRequest request = metadata_request(topics);
  const auto received = co_await call<wire::MetadataResponse>(node, request);
  if (!received) co_return received.error();
  const Instant now = dialer_.shard().clock().now();
  const NodeAddress first = cluster_->candidates(now).front();
  const auto admitted = cluster_->admit(first, received->message);
  const LinkResult<> applied = admitted ? into.apply(received->message, topics) : source_failure(admitted.error());
  if (node != kNoNode) co_return applied;
  if (!applied) cluster_->note(first, node_error(NodeErrc::malformed_response, applied.error().message), now);
  if (now < turn_end_) co_return applied;
  turn_end_ = now + kBrokerTurn;
  cluster_->end_turn(first);
  std::erase_if(lanes_, [this](const auto& one) {
    const auto is_at_it = [&one](const auto& broker) { return broker.second == one.second->client.address(); };
    return one.second->calls == 0 && std::ranges::none_of(layout_.brokers, is_at_it);
  });
  co_return applied;
}

Task<LinkResult<>> SourceCluster::refresh() { return read_layout(kNoNode, nullptr, layout_); }

Task<LinkResult<>> SourceCluster::refresh(std::vector<std::string> topics) {
  co_return co_await read_layout(kNoNode, &topics, layout_);
}

Task<LinkResult<std::int16_t>> SourceCluster::version_of(NodeId node, wire::ApiKey api) {
  const wire::ApiVersionsRequest request{.client_software_name = "muir", .client_software_version = "1"};
  const auto received = co_await call<wire::ApiVersionsResponse>(node, request);
  if (!received) co_return received.error();
  const wire::MessageTable* const known = wire::find_request(api);
  for (const auto& one : received->message.api_keys) {
    if (known == nullptr || one.api_key != static_cast<std::int16_t>(api)) continue;
    const std::int16_t best = std::min(one.max_version, known->versions.max);
    if (best >= std::max(one.min_version, known->versions.min)) co_return best;
  }
  co_return std::int16_t{-1};
}

// Muir can replace a source broker by broker, so only the positive result lasts.
Task<LinkResult<bool>> SourceCluster::shows_its_clock() {
  if (has_shown_clock_) co_return true;
  const auto self = shared_from_this();
  const wire::DescribeClusterRequest request = clock_request();
  const auto received = co_await call_any<wire::DescribeClusterResponse>(request);
  if (!received && !received.error().is_final) co_return received.error();
  has_shown_clock_ = received && has_clock(received->message);
  co_return has_shown_clock_;
}

Task<LinkReply> SourceCluster::call_link(LinkCall link_call) {
  const auto self = shared_from_this();
  const auto is_muir = co_await shows_its_clock();
  if (!is_muir) co_return is_muir.error();
  if (!*is_muir && !layout_.brokers.empty()) {
    const NodeId broker = layout_.brokers.begin()->first;
    const std::string id = std::to_string(broker.value);
    wire::DescribeConfigsRequest probe;
    add_own_key(probe, id);
    const auto settings = co_await call<wire::DescribeConfigsResponse>(broker, probe);
    if (settings && lacks_own_key(settings->message)) co_return LinkError{"The other cluster is not Muir.", true};
  }
  KeptTexts texts;
  const auto request = make_link_request(link_call, texts);
  const auto received = co_await call_any<wire::IncrementalAlterConfigsResponse>(request);
  if (!received) co_return received.error();
  LinkReply reply = read_link_response(received->message);
  if (reply) co_return std::move(reply);
  LinkError error = reply.error();
  error.message = printable_source_text(error.message);
  co_return error;
}

Task<LinkResult<SourceEnds>> SourceCluster::ends(std::vector<std::string> topics) {
  const auto self = shared_from_this();
  auto outcome = co_await refresh(topics);
  if (!outcome) co_return outcome.error();
  std::map<NodeId, SourceEnds> by_leader;
  for (const std::string& name : topics) {
    const SourceTopic* const topic = layout_.topic(name);
    const ErrorCode error = topic == nullptr ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : topic->error;
    if (error != ErrorCode::NONE) co_return partition_failure(name, 0, error);
    std::int32_t index = 0;
    for (const SourcePartition& one : topic->partitions) {
      if (one.leader == kNoNode) co_return partition_failure(name, index, ErrorCode::LEADER_NOT_AVAILABLE);
      by_leader[one.leader][{name, index++}].leader_epoch = one.leader_epoch;
    }
  }
  TaskGroup requests;
  for (auto& [leader, led] : by_leader) requests.spawn("log ends", read_log_ends(*this, leader, led, outcome));
  co_await requests.close();
  if (!outcome) co_return outcome.error();
  SourceEnds all;
  for (auto& [leader, led] : by_leader) all.merge(led);
  co_return std::move(all);
}

Task<LinkResult<SourceEnd>> SourceCluster::epoch_end(std::string topic, std::int32_t partition, std::int32_t epoch) {
  const auto self = shared_from_this();
  const std::vector<std::string> names(1, topic);
  const NamedPartition wanted{topic, PartitionId{partition}};
  auto end = co_await end_of_epoch(wanted, Epoch{epoch}, NodeId{kDebuggingReplica});
  if (!end) {
    const auto refreshed = co_await refresh(names);
    if (!refreshed) co_return refreshed.error();
    end = co_await end_of_epoch(wanted, Epoch{epoch}, NodeId{kDebuggingReplica});
  }
  if (end) co_return SourceEnd{end->end_offset.value, end->epoch.value};
  LinkError rejection = partition_failure(topic, partition, end.error().code);
  rejection.is_final = end.error().code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  co_return to_link_error(end.error(), std::move(rejection));
}

Task<std::int64_t> SourceCluster::newest_producer_id() {
  const auto self = shared_from_this();
  std::int64_t highest = -1;
  std::vector<NodeId> brokers;
  brokers.reserve(layout_.brokers.size());
  for (const auto& [id, address] : layout_.brokers) brokers.push_back(id);
  if (brokers.empty()) brokers.push_back(kNoNode);
  TaskGroup requests;
  for (const NodeId broker : brokers) requests.spawn("producer id", raise_to_new_producer(*this, broker, highest));
  co_await requests.close();
  co_return highest;
}

Task<LinkResult<std::map<std::string, std::int64_t>>> SourceCluster::producer_id_salts() {
  LinkCall request{"", "salt", {}};
  request.body.emplace_object()["all"] = "true";
  const LinkReply reply = co_await call_link(std::move(request));
  if (!reply)
    co_return LinkError{"The source does not tell the salts of producer ids. " + reply.error().message,
                        reply.error().is_final};
  if (!reply->is_object()) co_return LinkError{"A link of all tenants needs this release of Muir at the source.", true};
  co_return from_link_json<std::map<std::string, std::int64_t>>(*reply);
}

}  // namespace muir::server
