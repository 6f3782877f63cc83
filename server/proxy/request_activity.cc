#include "server/proxy/request_activity.h"

#include <algorithm>
#include <tuple>

#include "auth/sasl/scram_message.h"
#include "server/proxy/access/message_part.h"
#include "wire/record/batch.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"
#include "wire/schema/share_fetch_request.h"
#include "wire/schema/share_fetch_response.h"
#include "wire/schema/txn_offset_commit_request.h"
#include "wire/schema/txn_offset_commit_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::size_t kUsedTopicBytesMax = 255;

template <class Topic>
std::string used_name_of(const Topic& topic) {
  std::string_view name;
  if constexpr (requires { topic.name; }) name = topic.name;
  if constexpr (requires { topic.topic; }) name = topic.topic;
  if constexpr (requires { topic.topic_id; }) {
    if (name.empty()) return std::string("@").append(topic.topic_id.to_string());
  }
  return std::string(name.substr(0, kUsedTopicBytesMax));
}

// Schemas differ in whether these fields can be null.
std::string text_field(const MessagePart& message, std::string_view name) {
  return std::string(message.text(name).value_or(""));
}

std::int32_t timeout_field(const MessagePart& message, std::string_view name) {
  return static_cast<std::int32_t>(message.number(name).value_or(0));
}

template <class Topics>
void add_read_topics(const Topics& topics, std::vector<ClientUse>& uses) {
  for (const auto& topic : topics) {
    if (std::ranges::any_of(topic.partitions, [](const auto& one) { return one.error_code == ErrorCode::NONE; }))
      uses.push_back({UseKind::read, used_name_of(topic)});
  }
}

auto place_of(const RequestActivity::Write& write) { return std::tie(write.topic, write.partition); }

bool may_have_stored(ErrorCode error) {
  using enum ErrorCode;
  return error == NONE || error == REQUEST_TIMED_OUT || error == NOT_ENOUGH_REPLICAS_AFTER_APPEND ||
         error == NOT_LEADER_OR_FOLLOWER || error == KAFKA_STORAGE_ERROR || error == UNKNOWN_SERVER_ERROR;
}

void read_produced(const wire::ProduceResponse& response, RequestActivity& activity) {
  for (const auto& topic : response.responses) {
    const std::string name = used_name_of(topic);
    bool is_written = false;
    for (const auto& one : topic.partition_responses) {
      const auto write = std::ranges::lower_bound(activity.writes, std::tie(name, one.index), {}, place_of);
      if (write == activity.writes.end() || write->topic != name || write->partition != one.index) continue;
      write->is_rejected = !may_have_stored(one.error_code);
      if (one.error_code != ErrorCode::NONE) continue;
      is_written = true;
      if (write->count > 0 && one.base_offset >= 0 && one.base_offset <= INT64_MAX - write->count)
        write->offsets = {one.base_offset, one.base_offset + write->count};
    }
    if (is_written) activity.uses.push_back({UseKind::write, name});
  }
}

}  // namespace

bool RequestActivity::needs_request(wire::ApiKey api) {
  using enum wire::ApiKey;
  constexpr wire::ApiKey kApis[] = {PRODUCE,
                                    JOIN_GROUP,
                                    HEARTBEAT,
                                    CONSUMER_GROUP_HEARTBEAT,
                                    SHARE_GROUP_HEARTBEAT,
                                    STREAMS_GROUP_HEARTBEAT,
                                    OFFSET_COMMIT,
                                    TXN_OFFSET_COMMIT,
                                    INIT_PRODUCER_ID,
                                    ADD_OFFSETS_TO_TXN,
                                    END_TXN};
  return std::ranges::count(kApis, api) > 0;
}

bool RequestActivity::needs_response(wire::ApiKey api) {
  using enum wire::ApiKey;
  return api == FETCH || api == SHARE_FETCH || api == METADATA || needs_request(api);
}

void RequestActivity::read_request(wire::AnyMessage& request, std::int16_t version) {
  const MessagePart top(request, version);
  if (std::string id = text_field(top, "transactional_id"); !id.empty())
    requested.push_back(
        {UseKind::transactional_id, std::move(id), "", "", timeout_field(top, "transaction_timeout_ms")});
  if (std::string id = text_field(top, "group_id"); !id.empty()) {
    requested.push_back(
        {UseKind::group, std::move(id), "", text_field(top, "member_id"), timeout_field(top, "session_timeout_ms")});
  }
  if (const auto id = top.number("producer_id").value_or(-1); id >= 0) producer_ids.push_back(id);
  const auto* const produce = request.as<wire::ProduceRequest>();
  if (produce == nullptr) return;
  for (const auto& topic : produce->topic_data) {
    const std::string name = used_name_of(topic);
    if (produce->acks == 0) uses.push_back({UseKind::write, name});
    for (const auto& partition : topic.partition_data) {
      const auto batch = wire::BatchView::parse(partition.records.bytes);  // Brokers accept only one.
      const std::int64_t id = batch && batch->has_producer_id() ? batch->producer_id().value : kNoProducerId.value;
      if (producer_ids.empty() || producer_ids.back() != id) producer_ids.push_back(id);
      writes.push_back({name, partition.index, batch ? batch->record_count() : 0});
    }
  }
  std::ranges::sort(writes, {}, place_of);
}

void RequestActivity::read_response(wire::AnyMessage& response, std::int16_t version) {
  if (const auto* const metadata = response.as<wire::MetadataResponse>()) {
    for (const auto& topic : metadata->topics)
      if (topic.name && !topic.topic_id.is_zero())
        topic_names.emplace_back(topic.topic_id, topic.name->substr(0, kUsedTopicBytesMax));
  }
  if (const auto* const produced = response.as<wire::ProduceResponse>()) read_produced(*produced, *this);
  if (const auto* const fetched = response.as<wire::FetchResponse>()) add_read_topics(fetched->responses, uses);
  if (const auto* const fetched = response.as<wire::ShareFetchResponse>()) add_read_topics(fetched->responses, uses);
  if (const auto* const committed = response.as<wire::OffsetCommitResponse>()) add_read_topics(committed->topics, uses);
  if (const auto* const committed = response.as<wire::TxnOffsetCommitResponse>())
    add_read_topics(committed->topics, uses);
  const MessagePart top(response, version);
  const ErrorCode error = top.has_error_code() ? top.error_code() : ErrorCode::UNKNOWN_SERVER_ERROR;
  if (uses.empty() && error != ErrorCode::NONE && error != ErrorCode::REBALANCE_IN_PROGRESS &&
      error != ErrorCode::MEMBER_ID_REQUIRED)
    return;
  for (ClientUse& use : requested) {
    if (use.kind == UseKind::group && use.member.empty()) use.member = text_field(top, "member_id");
    if (!use.member.empty() && use.timeout_ms > 0)
      uses.push_back({use.kind, use.name, "", "", std::exchange(use.timeout_ms, 0)});
    uses.push_back(std::move(use));
  }
}

ClientUse login_in(std::string mechanism, std::string_view message) {
  constexpr std::size_t kUserBytesMax = 1'000;
  ClientUse login{UseKind::login, std::move(mechanism)};
  if (login.name == "PLAIN" && std::ranges::count(message, '\0') == 2) {
    message.remove_prefix(message.find('\0') + 1);
    login.user = message.substr(0, message.find('\0'));
  } else if (const auto first =
                 login.name.starts_with("SCRAM-") ? auth::parse_scram_client_first(message) : std::nullopt) {
    if (first->is_token_authenticated) return {UseKind::login, "delegation token"};
    login.user = first->user;
  }
  login.user.resize(std::min(login.user.size(), kUserBytesMax));
  return login;
}

}  // namespace muir::server
