#include <algorithm>
#include <limits>
#include <vector>

#include "server/metadata/state/internal_topics.h"
#include "server/proxy/access/api_check.h"
#include "server/proxy/access/special_checks.h"
#include "server/proxy/access/upstream_admission.h"
#include "server/proxy/access/upstream_lookup.h"
#include "server/request/request_audit.h"
#include "server/request/tenant_capacity.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/describe_topic_partitions_request.h"
#include "wire/schema/describe_topic_partitions_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server {
namespace {

using auth::Operation;
using wire::AnyMessage;
using wire::ErrorCode;

// Replaces the proxy's permissions, which the broker has reported, by the client's.
template <class Topic>
void replace_topic_operations(const RequestContext& ctx, Topic& topic) {
  if (topic.topic_authorized_operations != std::numeric_limits<std::int32_t>::min())
    topic.topic_authorized_operations = ctx.authorized_operations({auth::ResourceType::TOPIC, *topic.name});
}

// The request changes nothing unless it creates topics, so DESCRIBE is checked in the response, which has the names of
// topic ids.  If the broker must not create every named topic, it creates none, and the allowed ones are requested
// afterwards.
class MetadataCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  using Request = wire::MetadataRequest;
  using Response = wire::MetadataResponse;
  using Topic = Response::MetadataResponseTopic;

  static constexpr std::int16_t kFirstWithCreationFlag = 4;
  static constexpr std::int16_t kFirstByTopicId = 12;

  Task<ApiErrorView> check_request() override {
    auto& metadata = request<Request>();
    is_for_all_ = !metadata.topics || (ctx_.api_version == 0 && metadata.topics->empty());
    const auto has_id = [](const auto& topic) { return !topic.topic_id.is_zero(); };
    is_for_ids_ = !is_for_all_ && ctx_.api_version >= kFirstByTopicId && std::ranges::any_of(*metadata.topics, has_id);
    if (is_for_all_ || !metadata.allow_auto_topic_creation) co_return ApiErrorView{};
    std::vector<std::string_view> names;
    is_creation_deferred_ = is_for_ids_ || admission_.has_policy();
    for (const auto& topic : *metadata.topics) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      const StoredTopicView name(names.emplace_back(topic.name.value_or("")));
      is_creation_deferred_ = is_creation_deferred_ || !ctx_.may_see_topic(Operation::DESCRIBE, name) ||
                              !(may_create_any() || ctx_.may_see_topic(Operation::CREATE, name));
    }
    if (!is_creation_deferred_) co_return ApiErrorView{};
    if (ctx_.api_version >= kFirstWithCreationFlag) {
      metadata.allow_auto_topic_creation = false;
      co_return ApiErrorView{};
    }
    // These versions always create.  So the topics come from another request, and only the brokers from this one.
    auto described = co_await look_up_metadata(services_, names);
    own_topics_.emplace();
    if (described) {
      *own_topics_ = std::move(described->as<Response>()->topics);
    } else {
      for (const std::string_view name : names)
        own_topics_->push_back({.error_code = ErrorCode::LEADER_NOT_AVAILABLE, .name = name});
    }
    metadata.topics->clear();
    co_return ApiErrorView{};
  }

  Task<ApiErrorView> check_response(AnyMessage& message) override {
    auto& response = *message.as<Response>();
    if (own_topics_) response.topics = std::move(*own_topics_);
    std::vector<Topic> shown;
    shown.reserve(response.topics.size());
    for (Topic& topic : response.topics) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (!topic.name || may_describe(StoredTopicView(*topic.name))) {
        if (topic.name) replace_topic_operations(ctx_, topic);
        shown.push_back(std::move(topic));
      } else if (!is_for_all_) {
        shown.push_back(refused(topic));
      }
    }
    response.topics = std::move(shown);
    if (is_creation_deferred_) co_await create_missing(response);
    co_return ApiErrorView{};
  }

  bool may_describe(StoredTopicView topic) const {
    return is_for_all_ ? ctx_.may_see_topic(Operation::DESCRIBE, topic) : ctx_.may_topic(Operation::DESCRIBE, topic);
  }

  bool may_create_any() const { return ctx_.may_see(Operation::CREATE, auth::kCluster); }

  // A client that has named an id does not learn the name, and one that has named a name does not learn the id.
  Topic refused(const Topic& topic) const {
    if (!is_for_ids_) return {.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED, .name = topic.name};
    const bool is_own = ctx_.owns(StoredTopicView(*topic.name));
    return {.error_code = is_own ? ErrorCode::TOPIC_AUTHORIZATION_FAILED : ErrorCode::UNKNOWN_TOPIC_ID,
            .name = std::nullopt,
            .topic_id = topic.topic_id};
  }

  // Like a broker, it leaves UNKNOWN_TOPIC_OR_PARTITION in this response, after which clients ask again.
  Task<void> create_missing(Response& response) {
    const auto is_missing = [](const Topic& topic) {
      return topic.name && topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    };
    if (std::ranges::none_of(response.topics, is_missing)) co_return;
    if (tenant() != nullptr && !tenant()->settings().auto_create_topics_enable) co_return;
    const CreationDefaults defaults = co_await look_up_creation_defaults(services_);
    if (!defaults.auto_create_topics_enable) co_return;
    std::vector<Topic*> allowed;
    for (Topic& topic : response.topics) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (!is_missing(topic)) continue;
      const StoredTopicView name(*topic.name);
      if (may_create_any() || ctx_.may_topic(Operation::CREATE, name)) {
        if (admit_automatic_topic(ctx_)) allowed.push_back(&topic);
      } else {
        topic = {.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED,
                 .name = topic.name,
                 .is_internal = is_internal_topic(name)};
      }
    }
    if (allowed.empty()) co_return;
    if (admission_.has_policy()) {
      co_await create_by_policy(std::move(allowed), NodeId{response.controller_id});
    } else {
      co_await let_broker_create(std::move(allowed));
    }
  }

  // The broker knows the settings of its internal topics.
  Task<void> let_broker_create(std::vector<Topic*> topics) {
    AnyMessage sent(Request::table()), received(Response::table());
    for (const Topic* topic : topics) {
      sent.as<Request>()->topics->push_back({.name = topic->name});
      audit_topic_on_demand(ctx_, *topic->name, false);
    }
    // After a failure the topics are still missing when the client asks again.
    [[maybe_unused]] const auto called = co_await services_.call(kNoNode, kFirstWithCreationFlag, sent, received);
  }

  Task<void> create_by_policy(std::vector<Topic*> topics, NodeId controller) {
    AnyMessage sent(wire::CreateTopicsRequest::table()), received(wire::CreateTopicsResponse::table());
    auto& create = *sent.as<wire::CreateTopicsRequest>();
    for (const Topic* topic : topics)
      create.topics.push_back({.name = *topic->name, .num_partitions = -1, .replication_factor = -1});
    co_await admission_.admit(sent);
    for (Topic* topic : topics)
      if (admission_.denial_of(*topic->name).code == ErrorCode::POLICY_VIOLATION)
        topic->error_code = ErrorCode::POLICY_VIOLATION;
    std::erase_if(create.topics, [this](const auto& topic) { return bool(admission_.denial_of(topic.name)); });
    if (create.topics.empty()) co_return;
    const auto called = co_await create_upstream_topics(services_, controller, sent, received);
    if (!called) co_return;
    for (const auto& topic : received.as<wire::CreateTopicsResponse>()->topics) {
      admission_.settle(topic.name, topic.error_code);
      if (topic.error_code == ErrorCode::NONE) audit_topic_on_demand(ctx_, topic.name, true);
    }
  }

  UpstreamAdmission admission_{ctx_, services_};
  bool is_for_all_ = false;
  bool is_for_ids_ = false;
  bool is_creation_deferred_ = false;
  std::optional<std::vector<Topic>> own_topics_;
};

// A request for all topics becomes one for those that the client may describe.  Otherwise hidden topics would fill the
// pages, and the cursor would name them.
class DescribeTopicPartitionsCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  using Request = wire::DescribeTopicPartitionsRequest;
  using Response = wire::DescribeTopicPartitionsResponse;

  static constexpr std::size_t kTopicsPerPageMax = 2000;

  Task<ApiErrorView> check_request() override {
    auto& describe = request<Request>();
    is_for_all_ = describe.topics.empty();
    if (is_for_all_) {
      const auto all = co_await look_up_all_topics(services_, "");
      if (!all) {
        describe.topics.emplace_back();  // Only topics have an error code, and an empty page would be wrong.
        co_return ApiErrorView{ErrorCode::REQUEST_TIMED_OUT};
      }
      co_await name_visible_topics(describe, *all);
    } else {
      const bool is_cursor_invalid = describe.cursor && !has_cursor_topic();
      if (is_cursor_invalid) co_return ApiErrorView{ErrorCode::INVALID_REQUEST};
      co_await check_elements();
    }
    // The broker requires that the topic of the cursor is one of those in the request.
    if (describe.cursor && !has_cursor_topic()) {
      std::erase_if(describe.topics, [&](const auto& topic) { return topic.name < describe.cursor->topic_name; });
      describe.cursor.reset();
    }
    // The broker would take an empty list for all topics.
    if (describe.topics.empty() && denied() == nullptr) respond(new_response());
    co_return ApiErrorView{};
  }

  bool has_cursor_topic() const {
    const auto& describe = request<Request>();
    return std::ranges::find(describe.topics, describe.cursor->topic_name, &Request::TopicRequest::name) !=
           describe.topics.end();
  }

  Task<void> name_visible_topics(Request& describe, const PartitionCounts& all) {
    for (auto at = all.lower_bound(describe.cursor ? describe.cursor->topic_name : ""); at != all.end(); ++at) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (!ctx_.may_see_topic(Operation::DESCRIBE, StoredTopicView(at->first))) continue;
      if (describe.topics.size() == kTopicsPerPageMax) {
        first_of_next_page_ = at->first;
        co_return;
      }
      describe.topics.push_back({.name = at->first});
    }
  }

  Task<ApiErrorView> check_response(AnyMessage& message) override {
    auto& response = *message.as<Response>();
    if (is_for_all_)
      std::erase_if(response.topics, [](const auto& topic) { return topic.error_code != ErrorCode::NONE; });
    if (first_of_next_page_ && !response.next_cursor)
      response.next_cursor = Response::Cursor{.topic_name = *first_of_next_page_};
    for (auto& topic : response.topics) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (topic.name) replace_topic_operations(ctx_, topic);
    }
    co_return ApiErrorView{};
  }

  bool is_for_all_ = false;
  std::optional<std::string_view> first_of_next_page_;
};

}  // namespace

const CheckMaker kMetadataCheck = make_check<MetadataCheck>;
const CheckMaker kDescribeTopicPartitionsCheck = make_check<DescribeTopicPartitionsCheck>;

}  // namespace muir::server
