#include "server/proxy/forwarded_request.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "server/errors/handler_errc.h"
#include "server/proxy/access/api_check.h"
#include "server/proxy/address_rewrite.h"
#include "server/proxy/gated_request.h"
#include "server/proxy/proxied_client.h"
#include "server/request/large_request.h"
#include "server/request/response_limit.h"
#include "server/request/throttle.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/pool.h"
#include "server/tenancy/quota/client_throttle.h"
#include "server/tenancy/tenant/translation.h"
#include "server/tenancy/tenant/unknown_tags.h"
#include "server/transport/request_frame.h"
#include "wire/codec/any_message.h"
#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"
#include "wire/codec/valid_text.h"
#include "wire/codec/version_codec.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using wire::ApiKey;

// Records are only copied, so a message that has them is worth a hop to the thread pool at a larger size than others.
constexpr std::size_t kSmallRecordsBytesMax = 4 << 20;

// Returns whether a Produce request has a response, by its first fields.  Versions 0 to 2 begin with acks.
Result<bool> expects_response(ByteView body, std::int16_t version) {
  wire::Reader reader(body);
  if (version >= wire::ProduceRequest::kVersions.min) {
    const std::int32_t length = reader.read_string_length(wire::ProduceRequest::table().is_flexible(version));
    reader.read_view(static_cast<std::size_t>(std::max(length, 0)));
  }
  const std::int16_t acks = reader.read_int16();
  if (!reader.ok()) return reader.error();
  return acks != 0;
}

// Replaces the records of a Produce request by tokens, so that encoding does not copy them.  Returns them by token.
std::vector<ByteView> take_records(wire::ProduceRequest& request) {
  std::vector<ByteView> records;
  for (auto& topic : request.topic_data) {
    for (auto& partition : topic.partition_data) {
      if (partition.records.bytes.empty()) continue;
      records.push_back(partition.records.bytes);
      partition.records =
          wire::Records::external(records.back().size(), static_cast<std::uint32_t>(records.size() - 1));
    }
  }
  return records;
}

// Keeps the brokers from before a switch in the list.  librdkafka waits for ever in send_offsets_to_transaction() if
// the coordinator that it has cached leaves it.
void add_former_brokers(const Route& route, Instant now, wire::MetadataResponse& response, RewrittenAddresses& kept) {
  using Broker = wire::MetadataResponse::MetadataResponseBroker;
  if (response.brokers.empty()) return;
  for (const NodeId node : route.cluster->former_brokers(now)) {
    auto address = route.settings.addresses.advertised(node);
    if (!address || std::ranges::count(response.brokers, node.value, &Broker::node_id) > 0) continue;
    const std::string& host = kept.hosts.emplace_front(std::move(address->host));
    response.brokers.push_back({.node_id = node.value, .host = host, .port = address->port});
  }
}

void report_unlisted(const Session& session, NodeId node) {
  static thread_local LogRateLimiter limiter;
  if (!limiter.admits(Shard::current()->clock().now())) return;
  log_error("Left a broker out of a response: add its id to muir.proxy.node.ids", field("node", node.value),
            field("listener", session.listener_name), field("not_logged_before", limiter.left_out()));
}

// Returns 0 if the request has no such field.
std::int32_t max_bytes_of_fetch(ByteView body, std::int16_t version) {
  constexpr std::int16_t kFirstWithMaxBytes = 3, kFirstWithoutReplicaId = 15;
  const std::size_t position = (version < kFirstWithoutReplicaId ? 3 : 2) * sizeof(std::int32_t);
  if (version < kFirstWithMaxBytes || body.size() < position + sizeof(std::int32_t)) return 0;
  return load_big_endian<std::int32_t>(body.data() + position);
}

// Sends the requests that the authorization of one client request needs, and keeps their responses.
// Owner: that request.
class AccessCalls final : public AccessServices {
 public:
  // The client has a connection.  Both arguments outlive this object.
  AccessCalls(RequestContext& ctx, ProxiedClient& client) : ctx_(ctx), client_(client), route_(client.route()) {}

  Task<Result<>> call(NodeId node, std::int16_t version, const wire::AnyMessage& request,
                      wire::AnyMessage& response) override {
    const auto encode = [&request, version](wire::Writer& writer) {
      return wire::encode(request.table(), writer, version, request.get());
    };
    auto received =
        co_await client_.exchange(node, static_cast<wire::ApiKey>(request.table().api_key), version, encode);
    if (!received) co_return received.error();
    wire::Reader reader(received->body, ctx_.decoded_bytes_max());
    const auto decoded = wire::decode(response.table(), reader, version, response.get());
    // The response counts as a part of the request from now on.  Otherwise the next response could wait for its memory.
    ctx_.decoded(received->frame.bytes.size() + reader.memory_taken());
    responses_.push_back(std::move(received->frame.memory));
    co_return decoded;
  }

  ClusterMemory& cluster_memory() override { return *route_->memory; }
  WithheldPartitions& withheld_partitions() override { return client_.withheld_partitions(); }

 private:
  RequestContext& ctx_;
  ProxiedClient& client_;
  const RoutePtr route_;
  std::vector<BufferRef> responses_;
};

// One request on its way to the broker, and its response on the way back.  The context outlives it.
class ForwardedRequest {
 public:
  ForwardedRequest(RequestContext& ctx, ByteView body)
      : ctx_(ctx),
        client_(ProxiedClient::of(ctx)),
        gated_(client_, ctx.api_key, ctx.api_version, body),
        body_(body),
        response_table_(*wire::find_response(ctx.api_key)),
        version_(wire::schema_version(response_table_, ctx.api_version)),
        codec_(ctx.api_version),
        names_(ctx.session().tenant == nullptr ? Translation()
                                               : Translation(*ctx.session().tenancy, ctx.api_key, version_)) {
    if (ctx.api_key == ApiKey::TXN_OFFSET_COMMIT) client_.note_transactional_offsets();
    if (version_ != ctx.api_version) client_.note_old_use(ctx, wire::name(ctx.api_key), ctx.api_version);
  }

  // Returns when the broker's socket has taken the request, or it is clear that the request is not forwarded.
  Task<Result<>> send();
  Task<Result<EncodedResponse>> respond();

  GatedRequest& gated() { return gated_; }
  void note_activity();

  // Returns whether the connection is still read after this request has failed.
  bool survives_failure() { return client_.turned() != nullptr && client_.turned()->survives_failure(); }

 private:
  bool has_tenant() const { return names_.is_needed(); }
  bool is_produce() const { return ctx_.api_key == ApiKey::PRODUCE; }
  bool is_large_message(std::size_t bytes) const {
    return bytes > (is_produce() || fetches_records(ctx_.api_key) ? kSmallRecordsBytesMax : kSmallBodyBytesMax);
  }
  ByteView request_frame() const { return {body_.data() + body_.size() - ctx_.request_bytes, ctx_.request_bytes}; }
  std::int64_t fetch_limit() const;

  template <class Work>
  Task<Result<>> run(bool is_large, Work work);
  Result<> decode_request();
  Result<> read_activity();
  Result<> encode_request(wire::Writer& writer, OutgoingRequest& outgoing);
  Task<Result<>> prepare_request();
  void begin();
  Task<Result<UpstreamConnection*>> begin_relay();
  Task<Result<UpstreamConnection*>> relay();
  Error relay_failed(const NodeError& why);
  Task<Result<>> receive();
  Result<> decode_response();
  Result<> read_response();
  Result<> to_client();
  Task<std::int32_t> count_quotas();
  Result<> set_throttle_time(std::int32_t throttle_time_ms);
  Result<> encode_response(EncodedResponse& encoded);
  Error malformed(Error why);

  RequestContext& ctx_;
  ProxiedClient& client_;
  GatedRequest gated_;
  RoutePtr route_;  // Set by begin(), because a switch can change it while the request waits.
  const ByteView body_;
  const wire::MessageTable& response_table_;
  const std::int16_t version_;  // Of the decoded messages.  Above that of the request if Kafka 4.0 has removed it.
  wire::VersionCodec codec_;
  Translation names_;
  bool has_response_ = true;

  std::optional<wire::AnyMessage> request_;  // Nothing if the original bytes are sent.
  wire::ReplacedTexts replaced_;
  std::size_t decoded_bytes_ = 0;     // The memory of the message that was decoded last.
  std::optional<AccessCalls> calls_;  // Nothing if the client has no tenant, and the proxy no authorizer.
  std::unique_ptr<ApiCheck> access_;  // Null without calls_, and before the request is decoded.
  UpstreamConnection::DuePtr due_;    // Null if no response comes from the broker.

  UpstreamResponse received_;
  RewrittenAddresses addresses_;
  std::optional<RequestActivity> activity_;   // Nothing unless a link needs it.
  std::optional<wire::AnyMessage> response_;  // Nothing if it is not decoded.
  bool is_response_changed_ = false;
};

template <class Work>
Task<Result<>> ForwardedRequest::run(bool is_large, Work work) {
  if (!is_large) co_return work();
  Result<> result = ok();
  const auto keep_result = [&result, &work] { result = work(); };
  co_await run_for_client(ctx_, keep_result);
  co_return result;
}

// Returns the size to which the client's quota and the proxy's memory limit the response, or 0 if they do not.  A
// Fetch that is small enough needs no decoding.
std::int64_t ForwardedRequest::fetch_limit() const {
  if (!fetches_records(ctx_.api_key)) return 0;
  const std::int64_t bytes = std::min<std::int64_t>(fetch_bytes_max(ctx_), ctx_.session().held_records_bytes_max);
  const bool is_small = ctx_.api_key == wire::ApiKey::FETCH && max_bytes_of_fetch(body_, ctx_.api_version) <= bytes;
  return is_small ? 0 : std::max<std::int64_t>(bytes, 1);
}

Result<> ForwardedRequest::decode_request() {
  wire::AnyMessage& request = request_.emplace(*wire::find_request(ctx_.api_key));
  wire::Reader reader(body_, ctx_.decoded_bytes_max());
  auto decoded = codec_.decode(request.table(), reader, request.get());
  if (decoded) decoded = replace_invalid_text(request.table(), request.get(), replaced_, ctx_.decoded_bytes_max());
  decoded_bytes_ = reader.memory_taken() + replaced_.memory_taken;
  if (decoded) decoded = reserve_results(ctx_, request.table(), request.get(), reader.memory_taken());
  if (decoded && has_tenant()) drop_unknown_tags(request.table(), request.get());
  return decoded;
}

// Produce requests overlap, and they share the tenant's session.  So they are translated on the shard.
Task<Result<>> ForwardedRequest::prepare_request() {
  const bool is_large = is_large_message(body_.size());
  const auto decode = [this] { return decode_request(); };
  const auto decoded = co_await run(is_large, decode);
  if (!decoded) co_return decoded;
  ctx_.decoded(decoded_bytes_);
  wire::AnyMessage& request = *request_;
  const auto to_stored = [this, &request] {
    names_.to_stored(request.table(), request.get());
    return Result<>(ok());
  };
  const auto translated = co_await run(is_large && !is_produce(), to_stored);
  if (const std::int64_t limit = fetch_limit(); limit > 0) {
    const MessagePart top(request, version_);
    if (const auto max_bytes = top.number("max_bytes")) top.set_number("max_bytes", std::min(*max_bytes, limit));
  }
  co_return translated;
}

// A tenant's header is written anew, because it can have unknown tagged fields too.
Result<> ForwardedRequest::encode_request(wire::Writer& writer, OutgoingRequest& outgoing) {
  if (has_tenant()) {
    const auto begun = begin_request_frame(writer, ctx_.api_key, ctx_.api_version, ctx_.correlation_id, ctx_.client_id);
    if (!begun) return begun.error().code;
  } else {
    outgoing.pieces.push_back(request_frame().first(ctx_.request_bytes - body_.size()));
  }
  std::vector<ByteView> records;
  if (auto* const produce = request_->as<wire::ProduceRequest>()) records = take_records(*produce);
  const auto encoded = codec_.encode(request_->table(), writer, request_->get());
  if (encoded) outgoing.append(writer, has_tenant() ? sizeof(std::int32_t) : 0, records);
  return encoded;
}

void ForwardedRequest::begin() {
  gated_.begin();
  route_ = client_.route();
  if (route_->is_linked && RequestActivity::needs_response(ctx_.api_key)) activity_.emplace();
  if (!has_response_) client_.note_silent_write();
  if (ApiCheck::is_needed(ctx_)) calls_.emplace(ctx_, client_);
}

Error ForwardedRequest::relay_failed(const NodeError& why) {
  client_.log_failure("Failed to relay a request to the new cluster", why);
  client_.turned()->stop();
  return NetErrc::closed_by_us;
}

Task<Result<UpstreamConnection*>> ForwardedRequest::begin_relay() {
  const bool is_admitted = client_.turned()->admits(relay_target_of(ctx_.api_key, has_response_));
  if (!is_admitted || version_ != ctx_.api_version) co_return NetErrc::closed_by_us;
  const auto connected = co_await client_.turned()->relay().connect(kNoNode);
  if (!connected) co_return relay_failed(connected.error());
  co_return connected->get();
}

// Returns the connection for the decoded request, or null if it is already sent.
Task<Result<UpstreamConnection*>> ForwardedRequest::relay() {
  RequestRelay& relay = client_.turned()->relay();
  UpstreamDial::Connected connected;
  if (is_produce()) {
    const auto sent = co_await relay.produce(*request_->as<wire::ProduceRequest>(), version_);
    if (!sent) connected = sent.error();
  } else if (relay_target_of(ctx_.api_key, has_response_) == RelayTarget::group_coordinator) {
    const auto group = *MessagePart(*request_, version_).text("group_id");
    connected = co_await relay.connect_to_coordinator(group);
  } else {
    connected = co_await relay.connect(kNoNode);
  }
  if (!connected) co_return relay_failed(connected.error());
  co_return connected->get();
}

// The broker rejects a malformed request.
Result<> ForwardedRequest::read_activity() {
  if (request_) {
    activity_->read_request(*request_, version_);
    return ok();
  }
  wire::AnyMessage request(*wire::find_request(ctx_.api_key));
  wire::Reader reader(body_, ctx_.decoded_bytes_max());
  if (wire::VersionCodec(ctx_.api_version).decode(request.table(), reader, request.get()))
    activity_->read_request(request, version_);
  return ok();
}

// A reload may have added the link while the request was in flight.
void ForwardedRequest::note_activity() {
  if (!activity_ && route_ && is_produce() && client_.gate().state().collects_ids()) {
    activity_.emplace();
    [[maybe_unused]] const auto read = read_activity();
  }
  if (activity_ && !gated_.is_outdated()) client_.note_activity(*activity_);
}

Task<Result<>> ForwardedRequest::send() {
  if (is_produce()) {
    const auto expects = expects_response(body_, ctx_.api_version);
    if (!expects) co_return expects.error();
    has_response_ = *expects;
  }
  Result<> passed = ok();
  if (gated_.is_blocked()) passed = co_await gated_.pass();
  if (!passed) co_return passed;
  begin();
  const bool is_relayed = client_.turned() != nullptr;
  auto connecting = is_relayed ? begin_relay() : client_.upstream(ctx_.api_key);
  auto upstream = co_await connecting;
  if (!upstream) co_return upstream.error();
  OutgoingRequest outgoing{ctx_.api_key, ctx_.api_version, ctx_.correlation_id, has_response_, {}};
  wire::Writer writer;
  if (calls_ || is_relayed || fetch_limit() > 0) {
    auto prepared = co_await prepare_request();
    if (!prepared) co_return prepared;
    if (calls_) access_ = ApiCheck::of(ctx_, *calls_, *request_);
    bool is_forwarded = true;
    if (access_) is_forwarded = co_await access_->restrict();
    if (!is_forwarded) co_return ok();
    if (is_relayed) upstream = co_await relay();
    if (!upstream) co_return upstream.error();
    if (*upstream == nullptr) co_return ok();
  }
  if (activity_ && RequestActivity::needs_request(ctx_.api_key)) {
    const auto read = [this] { return read_activity(); };
    passed = co_await run(is_large_message(body_.size()), read);
  }
  if (request_) {
    const auto encode = [this, &writer, &outgoing] { return encode_request(writer, outgoing); };
    const auto encoded = co_await run(is_large_message(body_.size()), encode);
    if (!encoded) co_return encoded;
  } else {
    outgoing.pieces.push_back(request_frame());
  }
  if (gated_.is_blocked()) passed = co_await gated_.pass();
  if (!passed) co_return passed;
  gated_.set_awaits_response(has_response_);
  std::chrono::milliseconds timeout = route_->settings.response_timeout;
  // A write to a broker that has vanished prevents every switch until it ends.
  if (route_->is_linked && effect_of(ctx_.api_key) == RequestEffect::write)
    timeout = std::min<std::chrono::milliseconds>(timeout, SwitchGate::kWaitMax);
  auto due = co_await (*upstream)->send(outgoing, timeout);
  if (!due) co_return client_.fail(due.error());
  due_ = std::move(*due);
  co_return ok();
}

Error ForwardedRequest::malformed(Error why) {
  return client_.fail(
      node_error(NodeErrc::malformed_response, fmt::format("{}: {}", response_table_.name, why.message())));
}

Result<> ForwardedRequest::decode_response() {
  wire::Reader reader(received_.body, ctx_.decoded_bytes_max());
  const auto decoded = codec_.decode(response_table_, reader, response_.emplace(response_table_).get());
  decoded_bytes_ = reader.memory_taken();
  return decoded;
}

Result<> ForwardedRequest::read_response() {
  const auto decoded = decode_response();
  if (!decoded) return decoded;
  if (activity_) activity_->read_response(*response_, version_);
  addresses_ =
      rewrite_addresses(response_table_, version_, response_->get(), route_->settings.addresses, *route_->cluster);
  if (auto* const metadata = route_->is_linked ? response_->as<wire::MetadataResponse>() : nullptr)
    add_former_brokers(*route_, ctx_.services().clock.now(), *metadata, addresses_);
  return decoded;
}

Task<Result<>> ForwardedRequest::receive() {
  auto& response = due_->response;
  auto received = co_await response;
  CpuAccount::enter(payer_of(ctx_.session().throttle));
  if (!received) co_return client_.fail(received.error());
  gated_.set_awaits_response(false);
  received_ = std::move(*received);
  const bool may_change = access_ || can_have_addresses(response_table_, version_);
  if (!may_change && !activity_) co_return ok();
  const auto read = [this] { return read_response(); };
  const auto decoded = co_await run(is_large_message(received_.body.size()), read);
  if (!may_change) {
    response_.reset();
    co_return ok();
  }
  if (!decoded) co_return malformed(decoded.error());
  received_.frame.lease.grow(static_cast<std::int64_t>(decoded_bytes_));
  if (addresses_.unlisted) report_unlisted(ctx_.session(), *addresses_.unlisted);
  is_response_changed_ = addresses_.is_changed || access_ != nullptr;
  if (access_) co_await access_->complete(*response_);
  co_return ok();
}

Result<> ForwardedRequest::to_client() {
  drop_unknown_tags(response_table_, response_->get());
  hide_client_hosts(response_table_, version_, response_->get());
  names_.to_client(response_table_, response_->get());
  return ok();
}

// A broker sends an empty response to a Fetch that exceeds a quota.  The proxy cannot: the broker has already changed
// the fetch session, or acquired the records.
Task<std::int32_t> ForwardedRequest::count_quotas() {
  if (is_produce()) return throttle_produce(ctx_, has_response_);
  return fetches_records(ctx_.api_key) ? throttle_fetched(ctx_, received_.body.size()) : throttle_request(ctx_);
}

Result<> ForwardedRequest::set_throttle_time(std::int32_t throttle_time_ms) {
  if (!response_) {
    if (const auto decoded = decode_response(); !decoded) return decoded;
  }
  const MessagePart top(*response_, version_);
  const auto of_broker = top.number("throttle_time_ms");
  if (!of_broker || *of_broker >= throttle_time_ms) return ok();
  top.set_number("throttle_time_ms", throttle_time_ms);
  is_response_changed_ = true;
  return ok();
}

Result<> ForwardedRequest::encode_response(EncodedResponse& encoded) {
  if (!has_tenant() && !received_.frame.bytes.empty()) {
    encoded.writer.reserve(received_.frame.bytes.size());
    encoded.writer.write_view(received_.header());
  } else {
    auto begun = ctx_.begin_response();
    if (!begun) return begun.error();
    encoded = std::move(*begun);
    encoded.writer.reserve(received_.body.size());
  }
  if (is_response_changed_) return codec_.encode(response_table_, encoded.writer, response_->get());
  encoded.writer.write_view(received_.body);
  return ok();
}

Task<Result<EncodedResponse>> ForwardedRequest::respond() {
  Result<> done = ok();
  if (due_) done = co_await receive();
  if (!done) co_return done.error();
  if (!due_ && has_response_) {
    response_ = access_->refusal();
    is_response_changed_ = true;
  }
  const bool is_large = is_large_message(received_.body.size());
  if (has_tenant() && has_response_) {
    const auto translate = [this] { return to_client(); };
    done = co_await run(is_large && !is_produce(), translate);
  }
  std::int32_t throttle_time_ms = 0;
  if (ctx_.throttle != nullptr) throttle_time_ms = co_await count_quotas();
  if (!has_response_ && access_ && access_->has_refused()) co_return HandlerErrc::acks_zero_failed;
  EncodedResponse encoded;
  encoded.is_silent = !has_response_;
  if (!has_response_) co_return encoded;
  const auto encode = [this, &encoded, throttle_time_ms] {
    const Result<> is_set = throttle_time_ms > 0 ? set_throttle_time(throttle_time_ms) : Result<>(ok());
    return is_set ? encode_response(encoded) : is_set;
  };
  done = co_await run(is_large, encode);
  if (!done) co_return malformed(done.error());
  co_return encoded;
}

// `sent` is the result of send(), or nothing if that is still to be called.
Task<Result<EncodedResponse>> finish(std::unique_ptr<ForwardedRequest> request, std::optional<Result<>> sent) {
  if (!sent) sent = co_await request->send();
  Result<EncodedResponse> response = sent->error();
  if (*sent) response = co_await request->respond();
  GatedRequest& gated = request->gated();
  request->note_activity();
  if (response && !response->is_silent && gated.is_blocked()) {
    const auto passed = co_await gated.pass();
    if (!passed) response = passed.error();
  }
  if (response || !request->survives_failure()) co_return std::move(response);
  EncodedResponse nothing;
  nothing.is_silent = true;
  co_return std::move(nothing);
}

}  // namespace

Task<Result<PendingResponse>> begin_forwarding(RequestContext& ctx, ByteView body) {
  auto request = std::make_unique<ForwardedRequest>(ctx, body);
  std::optional<Result<>> sent;
  if (ctx.api_key == ApiKey::PRODUCE) {
    sent = co_await request->send();
    // After a switch the responses to earlier requests are still sent, because the new cluster has their records.
    if (!*sent && ProxiedClient::of(ctx).turned() == nullptr) co_return sent->error();
  }
  co_return finish(std::move(request), sent);
}

}  // namespace muir::server
