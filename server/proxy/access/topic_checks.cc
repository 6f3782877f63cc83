#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "server/proxy/access/api_check.h"
#include "server/proxy/access/new_topics.h"
#include "server/proxy/access/special_checks.h"
#include "server/proxy/access/upstream_lookup.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/delete_topics_response.h"

namespace muir::server {
namespace {

using auth::Operation;
using wire::AnyMessage;
using wire::EntityKind;
using wire::ErrorCode;

// Checks the permissions for a request that adds partitions, and then the tenant's rules and limits.
class GrowthCheck : public ApiCheck {
 public:
  explicit GrowthCheck(const CheckedRequest& checked) : ApiCheck(checked), new_topics_(checked.ctx, checked.services) {}

 protected:
  // Called after check_elements(), so that topics that the client may not change take no share of the limits.
  Task<void> check_limits(std::vector<WantedTopic> wanted, bool validate_only) {
    if (tenant() == nullptr) co_return;
    co_await new_topics_.reserve(std::move(wanted));
    if (validate_only) new_topics_.release_all();
    is_authorized_ = true;
    co_await check_elements();
  }

  virtual ApiErrorView check_permission(const MessagePart& topic) { return ApiCheck::check_element(topic); }
  virtual ApiErrorView check_limit(std::string_view topic) { return new_topics_.denial_of(topic); }

  ApiErrorView check_element(const MessagePart& element) final {
    return is_authorized_ ? check_limit(*topic_of(element)) : check_permission(element);
  }

  Task<ApiErrorView> check_response(AnyMessage& response) override {
    const PartList results = part(response).results();
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      new_topics_.settle(*topic_of(results[i]), results[i].error_code());
    }
    co_return ApiErrorView{};
  }

  NewTopics new_topics_;
  bool is_authorized_ = false;
};

class CreateTopicsCheck final : public GrowthCheck {
 public:
  using GrowthCheck::GrowthCheck;

 private:
  Task<ApiErrorView> check_request() override {
    auto& create = request<wire::CreateTopicsRequest>();
    co_await check_elements();
    co_await new_topics_.add_defaults(create);
    co_await look_up_denied(create);
    co_await check_limits(wanted_topics(create), create.validate_only);
    co_return ApiErrorView{};
  }

  // Applications create their topics at each start, and expect TOPIC_ALREADY_EXISTS for one that is older than a rule.
  Task<void> look_up_denied(const wire::CreateTopicsRequest& create) {
    std::vector<std::string_view> names;
    for (const auto& topic : create.topics)
      if (new_topics_.denial_of(topic.name).code == ErrorCode::POLICY_VIOLATION) names.push_back(topic.name);
    if (names.empty()) co_return;
    auto existing = co_await look_up_topics(services_, names);
    if (existing) existing_denied_ = std::move(*existing);
  }

  ApiErrorView check_permission(const MessagePart& topic) override {
    const ApiErrorView why = GrowthCheck::check_permission(topic);
    return why ? ApiErrorView{why.code, why.message.value_or("Authorization failed.")} : why;
  }

  ApiErrorView check_limit(std::string_view topic) override {
    const ApiErrorView why = GrowthCheck::check_limit(topic);
    if (!why || !(new_topics_.has_existed(topic) || existing_denied_.contains(topic))) return why;
    return {ErrorCode::TOPIC_ALREADY_EXISTS, ctx_.keep(fmt::format("Topic '{}' already exists.", topic))};
  }

  Task<ApiErrorView> check_response(AnyMessage& response) override {
    for (auto& topic : response.as<wire::CreateTopicsResponse>()->topics) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (topic.error_code != ErrorCode::NONE ||
          ctx_.may_see_topic(Operation::DESCRIBE_CONFIGS, StoredTopicView(topic.name)))
        continue;
      topic.topic_config_error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      topic.num_partitions = topic.replication_factor = -1;
      if (topic.configs) topic.configs->clear();
    }
    co_return co_await GrowthCheck::check_response(response);
  }

  PartitionCounts existing_denied_;
};

class CreatePartitionsCheck final : public GrowthCheck {
 public:
  using GrowthCheck::GrowthCheck;

 private:
  Task<ApiErrorView> check_request() override {
    const auto& create = request<wire::CreatePartitionsRequest>();
    co_await check_elements();
    std::vector<WantedTopic> wanted;
    wanted.reserve(create.topics.size());
    for (const auto& topic : create.topics) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      wanted.push_back({topic.name, topic.count});
      new_topics_.rules().check_growth(topic.name, topic.count, topic.assignments.has_value());
    }
    co_await check_limits(std::move(wanted), create.validate_only);
    co_return ApiErrorView{};
  }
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

std::unique_ptr<ApiCheck> create_topics_check(const CheckedRequest& request) {
  return std::make_unique<CreateTopicsCheck>(request);
}

std::unique_ptr<ApiCheck> create_partitions_check(const CheckedRequest& request) {
  return std::make_unique<CreatePartitionsCheck>(request);
}

std::unique_ptr<ApiCheck> delete_topics_check(const CheckedRequest& request) {
  return std::make_unique<DeleteTopicsCheck>(request);
}

}  // namespace muir::server
