#include <algorithm>
#include <utility>
#include <vector>

#include "server/proxy/access/api_check.h"
#include "server/proxy/access/special_checks.h"
#include "server/request/request_audit.h"
#include "server/request/transactional_records.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/share_acknowledge_request.h"
#include "wire/schema/share_acknowledge_response.h"
#include "wire/schema/share_fetch_request.h"
#include "wire/schema/share_fetch_response.h"

namespace muir::server {
namespace {

using wire::AnyMessage;
using wire::ErrorCode;

// The epochs with which a client opens and closes a fetch session or a share session.
constexpr std::int32_t kInitialEpoch = 0;
constexpr std::int32_t kFinalEpoch = -1;

class ProduceCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  // Transactional records need a transactional id that the client may use (CVE-2018-17196).
  Task<ApiErrorView> check_request() override {
    if (const std::string_view why = tenant() == nullptr ? "" : tenant()->refusal_of_records(); !why.empty())
      co_return ApiErrorView{ErrorCode::POLICY_VIOLATION, why};
    auto& id = request<wire::ProduceRequest>().transactional_id;
    if (!is_transactional()) {
      id.reset();  // An id that was not checked does not reach the broker.
    } else if (!id || !ctx_.may_access_transaction(*id)) {
      co_return ApiErrorView{ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED};
    }
    co_await check_elements();
    co_return ApiErrorView{};
  }

  bool is_transactional() const {
    const auto& produce = request<wire::ProduceRequest>();
    const bool has_one_batch = ctx_.api_version >= wire::ProduceRequest::kVersions.min;
    return has_one_batch ? has_transactional_records(produce) : has_transactional_records_in_any_batch(produce);
  }
};

// A response can have topics that are only in the session, and not in the request.
class SessionCheck : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 protected:
  // Returns whether the client may read every topic of the response now.
  Task<bool> may_read_all(AnyMessage& response) {
    const PartList topics = part(response).results();
    co_await resolve_topics(topics);
    for (std::size_t i = 0; i < topics.size(); ++i) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (check_element(topics[i])) co_return false;
    }
    co_return true;
  }

  // Logs the topics of which a client of the operator gets records.
  template <class Response>
  Task<void> audit_reads(AnyMessage& response) {
    const PartList topics = part(response).results();
    co_await resolve_topics(topics);
    const auto has_records = [](const auto& partition) { return partition.records.size_in_bytes() > 0; };
    for (std::size_t i = 0; i < topics.size(); ++i) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (std::ranges::none_of(response.as<Response>()->responses[i].partitions, has_records)) continue;
      if (const auto name = topic_of(topics[i])) audit_staff_read(ctx_, *name);
    }
  }
};

// A client with a denied topic gets no fetch session.  It then names all of its partitions in each request, so each
// response has the errors, and a new permission applies at once.
class FetchCheck final : public SessionCheck {
 public:
  using SessionCheck::SessionCheck;

 private:
  static constexpr std::int16_t kFirstWithSessions = 7;

  Task<ApiErrorView> check_request() override {
    auto& fetch = request<wire::FetchRequest>();
    if (is_from_replica())  // CVE-2018-1288.
      co_return ApiErrorView{ctx_.may_act_as_node() ? ErrorCode::NONE : ErrorCode::TOPIC_AUTHORIZATION_FAILED};
    co_await check_elements();
    if (denied() == nullptr) co_return ApiErrorView{};
    if (is_incremental()) {
      respond(lost_session());
    } else if (ctx_.api_version >= kFirstWithSessions) {
      fetch.session_epoch = kFinalEpoch;
    }
    co_return ApiErrorView{};
  }

  // No broker replicates through a proxy, so a client that claims to be one is audited too.
  Task<ApiErrorView> check_response(AnyMessage& response) override {
    if (!is_from_replica()) co_await remove_revoked(response);
    if (is_staff(ctx_)) co_await audit_reads<wire::FetchResponse>(response);
    co_return ApiErrorView{};
  }

  Task<void> remove_revoked(AnyMessage& response) {
    const bool may_read = co_await may_read_all(response);
    if (may_read) co_return;
    if (is_incremental()) {
      response = lost_session();
      co_return;
    }
    // The permission was revoked while the request waited.
    AnyMessage revoked = new_response();
    co_await move_denied(part(response).results(), part(revoked).results());
    correct(revoked);
    auto& fetched = *response.as<wire::FetchResponse>();
    std::ranges::move(revoked.as<wire::FetchResponse>()->responses, std::back_inserter(fetched.responses));
    fetched.session_id = 0;
  }

  // Clients treat null records as a malformed response.
  void correct(AnyMessage& response) override {
    for (auto& topic : response.as<wire::FetchResponse>()->responses)
      for (auto& partition : topic.partitions) partition.records = wire::Records::of({});
  }

  bool is_from_replica() const {
    const auto& fetch = request<wire::FetchRequest>();
    return fetch.replica_id >= 0 || fetch.replica_state.replica_id >= 0;
  }

  bool is_incremental() const {
    const std::int32_t epoch = request<wire::FetchRequest>().session_epoch;
    return epoch != kInitialEpoch && epoch != kFinalEpoch;
  }

  // Returns the response after which a client sends a full request.
  AnyMessage lost_session() const {
    AnyMessage response = new_response();
    part(response).set_error_code(ErrorCode::FETCH_SESSION_ID_NOT_FOUND);
    return response;
  }
};

// A share consumer names a partition only once in a session.  So the denied partitions are added to each later request
// of the connection, until they are allowed or the client removes them.
class ShareFetchCheck final : public SessionCheck {
 public:
  using SessionCheck::SessionCheck;

 private:
  using Request = wire::ShareFetchRequest;
  using Response = wire::ShareFetchResponse;

  // Further partitions get their error once, and are not fetched until the next session.
  static constexpr std::size_t kWithheldMax = 10'000;

  Task<ApiErrorView> check_request() override {
    if (const ApiErrorView why = check_top_level()) co_return why;
    add_withheld();
    note_acknowledged();
    co_await check_elements();
    if (denied() != nullptr) withhold(*denied()->as<Response>());
    co_return ApiErrorView{};
  }

  void add_withheld() {
    auto& fetch = request<Request>();
    WithheldPartitions withheld = std::exchange(services_.withheld_partitions(), {});
    if (withheld.empty() || fetch.share_session_epoch <= kInitialEpoch) return;
    for (const auto& topic : fetch.forgotten_topics_data) {
      if (const auto found = withheld.find(topic.topic_id); found != withheld.end())
        for (const std::int32_t index : topic.partitions) found->second.erase(index);
    }
    for (auto& topic : fetch.topics) {
      auto entry = withheld.extract(topic.topic_id);
      if (!entry) continue;
      for (const auto& partition : topic.partitions) entry.mapped().erase(partition.partition_index);
      for (const std::int32_t index : entry.mapped()) topic.partitions.push_back({.partition_index = index});
    }
    for (const auto& [id, indexes] : withheld) {
      if (indexes.empty()) continue;
      auto& topic = fetch.topics.emplace_back();
      topic.topic_id = id;
      for (const std::int32_t index : indexes) topic.partitions.push_back({.partition_index = index});
    }
  }

  void note_acknowledged() {
    for (const auto& topic : request<Request>().topics) {
      for (const auto& partition : topic.partitions)
        if (!partition.acknowledgement_batches.empty())
          acknowledged_.emplace_back(topic.topic_id, partition.partition_index);
    }
  }

  // The broker's session may have these partitions from before a permission was revoked.
  void withhold(Response& refused) {
    auto& fetch = request<Request>();
    std::ranges::sort(acknowledged_);
    std::size_t count = 0;
    for (auto& topic : refused.responses) {
      Request::ForgottenTopic forgotten{.topic_id = topic.topic_id};
      for (auto& partition : topic.partitions) {
        const std::int32_t index = partition.partition_index;
        if (std::ranges::binary_search(acknowledged_, std::pair(topic.topic_id, index)))
          partition.acknowledge_error_code = partition.error_code;
        if (++count <= kWithheldMax) services_.withheld_partitions()[topic.topic_id].insert(index);
        forgotten.partitions.push_back(index);
      }
      if (fetch.share_session_epoch > kInitialEpoch) fetch.forgotten_topics_data.push_back(std::move(forgotten));
    }
  }

  // The broker has acquired records that the client may no longer read.  Closing the session releases them, and keeps
  // the client from acquiring more.  It then opens a new session, and names all of its partitions.
  Task<ApiErrorView> check_response(AnyMessage& response) override {
    const bool may_read = co_await may_read_all(response);
    if (may_read && is_staff(ctx_)) co_await audit_reads<Response>(response);
    if (may_read) co_return ApiErrorView{};
    AnyMessage close(wire::ShareAcknowledgeRequest::table()), closed(wire::ShareAcknowledgeResponse::table());
    auto& last = *close.as<wire::ShareAcknowledgeRequest>();
    last.group_id = request<Request>().group_id;
    last.member_id = request<Request>().member_id;
    last.share_session_epoch = kFinalEpoch;
    const auto called = co_await services_.call(kNoNode, wire::ShareAcknowledgeRequest::kVersions.min, close, closed);
    if (!called) ctx_.session().is_closed = true;  // The broker also closes the session with its connection.
    co_return ApiErrorView{ErrorCode::SHARE_SESSION_NOT_FOUND};
  }

  std::vector<std::pair<Uuid, std::int32_t>> acknowledged_;
};

}  // namespace

const CheckMaker kProduceCheck = make_check<ProduceCheck>;
const CheckMaker kFetchCheck = make_check<FetchCheck>;
const CheckMaker kShareFetchCheck = make_check<ShareFetchCheck>;

}  // namespace muir::server
