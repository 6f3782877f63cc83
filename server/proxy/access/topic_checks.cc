#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "server/proxy/access/api_check.h"
#include "server/proxy/access/special_checks.h"
#include "server/proxy/access/upstream_admission.h"
#include "server/proxy/access/upstream_lookup.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/delete_topics_response.h"

namespace muir::server {
namespace {

using auth::Operation;
using wire::AnyMessage;
using wire::EntityKind;
using wire::ErrorCode;

// Checks the permissions for CreateTopics or CreatePartitions, and then the tenant's rules and limits.  So topics that
// the client may not change take no share of the limits.
class GrowthCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_request() override {
    co_await check_elements();
    if (tenant() == nullptr) co_return ApiErrorView{};
    co_await admission_.admit(request_);
    if (creation_ != nullptr) co_await look_up_denied();
    is_authorized_ = true;
    co_await check_elements();
    co_return ApiErrorView{};
  }

  // Applications create their topics at each start, and expect TOPIC_ALREADY_EXISTS for one that is older than a rule.
  Task<void> look_up_denied() {
    std::vector<std::string_view> names;
    for (const auto& topic : creation_->topics)
      if (admission_.denial_of(topic.name).code == ErrorCode::POLICY_VIOLATION) names.push_back(topic.name);
    if (names.empty()) co_return;
    auto existing = co_await look_up_topics(services_, names);
    if (existing) existing_denied_ = std::move(*existing);
  }

  ApiErrorView check_element(const MessagePart& element) override {
    if (!is_authorized_) {
      const ApiErrorView why = ApiCheck::check_element(element);
      return why && creation_ != nullptr ? ApiErrorView{why.code, why.message.value_or("Authorization failed.")} : why;
    }
    const std::string_view topic = *topic_of(element);
    if (!existing_denied_.contains(topic)) return admission_.denial_of(topic);
    return {ErrorCode::TOPIC_ALREADY_EXISTS, ctx_.keep(fmt::format("Topic '{}' already exists.", topic))};
  }

  Task<ApiErrorView> check_response(AnyMessage& response) override {
    const PartList results = part(response).results();
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      admission_.settle(*topic_of(results[i]), results[i].error_code());
      if (creation_ == nullptr || results[i].error_code() != ErrorCode::NONE) continue;
      auto& topic = response.as<wire::CreateTopicsResponse>()->topics[i];
      if (ctx_.may_see_topic(Operation::DESCRIBE_CONFIGS, StoredTopicView(topic.name))) continue;
      topic.topic_config_error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      topic.num_partitions = topic.replication_factor = -1;
      if (topic.configs) topic.configs->clear();
    }
    co_return ApiErrorView{};
  }

  const wire::CreateTopicsRequest* const creation_ = request_.as<wire::CreateTopicsRequest>();
  UpstreamAdmission admission_{ctx_, services_};
  PartitionCounts existing_denied_;
  bool is_authorized_ = false;
};

// A client that may describe a topic learns whether it exists, and the name of its id.
class DeleteTopicsCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_request() override {
    co_await check_elements();
    if (denied() == nullptr) co_return ApiErrorView{};
    auto& results = denied()->as<wire::DeleteTopicsResponse>()->responses;
    const PartList parts = part(*denied()).results();
    std::vector<std::size_t> indexes;
    std::vector<std::string_view> names;
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (results[i].error_code != ErrorCode::TOPIC_AUTHORIZATION_FAILED) continue;
      const std::string_view topic = *topic_of(parts[i]);
      if (!ctx_.may_see_topic(Operation::DESCRIBE, StoredTopicView(topic))) continue;
      results[i].name = ctx_.keep(std::string(topic));
      indexes.push_back(i);
      names.push_back(topic);
    }
    if (names.empty()) co_return ApiErrorView{};
    const auto existing = co_await look_up_topics(services_, names);
    const ApiErrorView unknown = explained(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    for (std::size_t i = 0; existing && i < names.size(); ++i) {
      if (existing->contains(names[i])) continue;
      results[indexes[i]].error_code = unknown.code;
      results[indexes[i]].error_message = unknown.message;
    }
    co_return ApiErrorView{};
  }

  ApiErrorView check_element(const MessagePart& element) override {
    const auto name = element.text(EntityKind::topic_name);
    const bool has_id = !element.topic_id().value_or(kZeroUuid).is_zero();
    if (name && has_id) return {ErrorCode::INVALID_REQUEST, "You may not specify both topic name and topic id."};
    if (!name && !has_id) return {ErrorCode::INVALID_REQUEST, "Neither topic name nor id were specified."};
    return ApiCheck::check_element(element);
  }

  Task<ApiErrorView> check_response(AnyMessage& response) override {
    for (const auto& topic : response.as<wire::DeleteTopicsResponse>()->responses) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (topic.error_code == ErrorCode::NONE && topic.name)
        services_.cluster_memory().reservations().remove(*topic.name);
    }
    co_return ApiErrorView{};
  }
};

}  // namespace

const CheckMaker kGrowthCheck = make_check<GrowthCheck>;
const CheckMaker kDeleteTopicsCheck = make_check<DeleteTopicsCheck>;

}  // namespace muir::server
