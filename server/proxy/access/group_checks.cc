#include <algorithm>
#include <map>
#include <vector>

#include <fmt/format.h>

#include "server/proxy/access/api_check.h"
#include "server/proxy/access/special_checks.h"
#include "server/proxy/access/upstream_admission.h"
#include "server/proxy/access/upstream_lookup.h"
#include "server/request/topology_topics.h"
#include "wire/schema/consumer_group_describe_response.h"
#include "wire/schema/consumer_group_heartbeat_response.h"
#include "wire/schema/share_group_describe_response.h"
#include "wire/schema/streams_group_describe_response.h"
#include "wire/schema/streams_group_heartbeat_request.h"

namespace muir::server {
namespace {

using auth::Operation;
using auth::ResourceType;
using wire::AnyMessage;
using wire::EntityKind;
using wire::ErrorCode;
using Names = std::vector<std::string_view>;

class FindCoordinatorCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  enum KeyType : std::int8_t { kGroup = 0, kTransaction = 1, kShare = 2 };

  Task<ApiErrorView> check_request() override {
    const MessagePart top = part(request_);
    if (top.list().exists()) {
      co_await check_elements();
      co_return ApiErrorView{};
    }
    const ApiErrorView why = check_element(top);
    co_return why ? explained(why.code) : why;
  }

  ApiErrorView check_element(const MessagePart& element) override {
    const std::string_view key = *element.text(EntityKind::coordinator_key);
    switch (part(request_).number("key_type").value_or(kGroup)) {
      case kGroup:
        return check(permissions_.group, {ResourceType::GROUP, key});
      case kTransaction:
        return check(permissions_.transactional_id, {ResourceType::TRANSACTIONAL_ID, key});
      case kShare: {
        const ApiErrorView why = check(permissions_.as_node, auth::kCluster);
        return why ? explained(why.code) : why;
      }
      default:
        return {ErrorCode::INVALID_REQUEST};
    }
  }
};

// Checks a request whose groups each have a list of topics.  OffsetFetch has that form since version 8.
class GroupOffsetsCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_request() override {
    const ApiErrorView why = co_await ApiCheck::check_request();
    if (why || part(request_).field(EntityKind::group) != nullptr) co_return why;
    const PartList groups = part(request_).list(), denied = part(denied_topics_).results();
    denied.reset(groups.size());
    for (std::size_t i = 0; i < groups.size(); ++i) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      const auto indexes = co_await move_denied(groups[i].list(), denied[i].results());
      if (!indexes.empty()) places_.emplace(*groups[i].text(EntityKind::group), i);
    }
    co_return ApiErrorView{};
  }

  ApiErrorView check_element(const MessagePart& element) override {
    const ApiErrorView why = ApiCheck::check_element(element);
    return why.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED ? explained(why.code) : why;
  }

  Task<ApiErrorView> check_response(AnyMessage& response) override {
    const ApiErrorView why = co_await ApiCheck::check_response(response);
    if (why || places_.empty()) co_return why;
    AnyMessage copy = copy_of(response);
    const PartList groups = part(response).results(), allowed = part(copy).results();
    for (std::size_t i = 0; i < groups.size(); ++i) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      const auto place = places_.extract(*groups[i].text(EntityKind::group));
      if (place && groups[i].error_code() == ErrorCode::NONE)
        groups[i].results().assign(allowed[i].results(), part(denied_topics_).results()[place.mapped()].results());
    }
    co_return ApiErrorView{};
  }

  AnyMessage denied_topics_ = new_response();            // Has an element for each group that is forwarded.
  std::multimap<std::string_view, std::size_t> places_;  // The groups with denied topics, and their indexes.
};

// Checks the heartbeat of a member of a consumer group (KIP-848) or a share group.
class SubscriptionCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_request() override {
    ApiErrorView why = check_top_level();
    const PartList topics = part(request_).list();
    for (std::size_t i = 0; !why && i < topics.size(); ++i) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      why = check_topic(permissions_.topic, *topic_of(topics[i]));
    }
    co_return why;
  }

  // The broker has resolved regular expressions with the proxy's permissions.  An id that this broker does not know yet
  // stays, because the assignment is not sent again.
  Task<ApiErrorView> check_response(AnyMessage& response) override {
    auto* const heartbeat = response.as<wire::ConsumerGroupHeartbeatResponse>();
    if (heartbeat == nullptr || !heartbeat->assignment) co_return ApiErrorView{};
    auto& assigned = heartbeat->assignment->topic_partitions;
    const auto names = services_.cluster_memory().topic_names();
    std::vector<Uuid> unknown;
    for (const auto& topic : assigned)
      if (!names->contains(topic.topic_id)) unknown.push_back(topic.topic_id);
    if (!unknown.empty()) {
      const bool is_resolved = co_await look_up_topic_names(services_, unknown, *names);
      if (!is_resolved) co_return ApiErrorView{ErrorCode::COORDINATOR_NOT_AVAILABLE};
    }
    std::erase_if(assigned, [&](const auto& topic) {
      const auto name = names->find(topic.topic_id);
      return name != names->end() && !ctx_.may_see_topic(Operation::DESCRIBE, StoredTopicView(name->second));
    });
    co_return ApiErrorView{};
  }
};

// The broker creates the internal topics of a topology with the proxy's permissions.  So a member cannot join while one
// is missing that it may not create.
class StreamsHeartbeatCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  using Request = wire::StreamsGroupHeartbeatRequest;

  Task<ApiErrorView> check_request() override {
    if (const ApiErrorView why = check_top_level()) co_return why;
    auto& topology = request<Request>().topology;
    if (!topology) co_return ApiErrorView{};
    for (auto& subtopology : topology->subtopologies) {
      if (!subtopology.source_topic_regex.empty() && ctx_.authorizer().is_configured())
        co_return ApiErrorView{ErrorCode::INVALID_REQUEST, "Regular expressions for source topics are not supported."};
      for (auto& topic : subtopology.repartition_source_topics) internal_.push_back(&topic);
      for (auto& topic : subtopology.state_changelog_topics) internal_.push_back(&topic);
    }
    const Names names = topics_of_topology(topology->subtopologies);
    for (const std::string_view name : names) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (const ApiErrorView why = check_topic(permissions_.topic, name)) co_return why;
    }
    if (internal_.empty()) co_return ApiErrorView{};
    const ApiErrorView violated = co_await admission_.admit_topology(internal_);
    if (violated) co_return violated;
    const auto existing = co_await look_up_topics(services_, names);
    if (!existing) co_return ApiErrorView{ErrorCode::COORDINATOR_NOT_AVAILABLE};
    co_return co_await check_creation(*existing);
  }

  Task<ApiErrorView> check_creation(const PartitionCounts& existing) {
    // The broker derives a number of partitions that is not given.  It is at most the largest one in the topology.
    std::int64_t largest = 1;
    for (const auto& [name, count] : existing) largest = std::max(largest, count);
    for (const Request::TopicInfo* topic : internal_) largest = std::max<std::int64_t>(largest, topic->partitions);

    const bool may_create_any = ctx_.may_see(Operation::CREATE, auth::kCluster);
    std::vector<WantedTopic> missing;
    for (Request::TopicInfo* topic : internal_) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (existing.contains(topic->name)) continue;
      if (!may_create_any && check_topic(Operation::CREATE, topic->name))
        co_return ApiErrorView{ErrorCode::TOPIC_AUTHORIZATION_FAILED,
                               ctx_.keep(fmt::format("Unauthorized to CREATE on topics {}.", topic->name))};
      missing.push_back({topic->name, topic->partitions > 0 ? topic->partitions : largest});
      admission_.admit_growth(topic->name, missing.back().partitions, false);
    }
    co_await admission_.reserve(missing);
    for (const WantedTopic& topic : missing) {
      const ApiErrorView why = admission_.denial_of(topic.name);
      if (!why) continue;
      admission_.release_all();
      // Clients know only these codes in this response.
      const bool is_final = why.code == ErrorCode::POLICY_VIOLATION;
      co_return ApiErrorView{is_final ? ErrorCode::STREAMS_INVALID_TOPOLOGY : ErrorCode::COORDINATOR_NOT_AVAILABLE,
                             why.message};
    }
    co_return ApiErrorView{};
  }

  UpstreamAdmission admission_{ctx_, services_};
  std::vector<Request::TopicInfo*> internal_;
};

// Refuses the description of a consumer, share or streams group with a topic that the client may not describe.
class GroupDescriptionCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  static constexpr std::string_view kOfMembers =
      "The group has described topic(s) that the client is not authorized to describe.";
  static constexpr std::string_view kOfTopology =
      "The described group uses topics that the client is not authorized to describe.";

  Task<ApiErrorView> check_response(AnyMessage& response) override {
    if (auto* consumers = response.as<wire::ConsumerGroupDescribeResponse>())
      return hide(consumers->groups, kOfMembers);
    if (auto* shares = response.as<wire::ShareGroupDescribeResponse>()) return hide(shares->groups, kOfMembers);
    return hide(response.as<wire::StreamsGroupDescribeResponse>()->groups, kOfTopology);
  }

  template <class Group>
  Task<ApiErrorView> hide(std::vector<Group>& groups, std::string_view message) {
    for (Group& group : groups) {
      Names names = topics_of(group);
      std::ranges::sort(names);
      names.erase(std::unique(names.begin(), names.end()), names.end());
      if (ctx_.budget.is_spent(1 + names.size())) co_await ctx_.budget.next();
      const auto is_denied = [this](std::string_view name) {
        return bool(check_topic(permissions_.shown_topic, name));
      };
      if (std::ranges::none_of(names, is_denied)) continue;
      group = Group{
          .error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED, .error_message = message, .group_id = group.group_id};
    }
    co_return ApiErrorView{};
  }

  // A member with a regular expression is not shown the topics that were removed from its assignment.
  Names topics_of(wire::ConsumerGroupDescribeResponse::DescribedGroup& group) const {
    Names names;
    for (auto& member : group.members) {
      const auto is_hidden_match = [&](const auto& topic) {
        return !member.subscribed_topic_regex.value_or("").empty() &&
               std::ranges::find(member.subscribed_topic_names, topic.topic_name) ==
                   member.subscribed_topic_names.end() &&
               !ctx_.may_see_topic(Operation::DESCRIBE, StoredTopicView(topic.topic_name));
      };
      for (auto* assignment : {&member.assignment, &member.target_assignment}) {
        std::erase_if(assignment->topic_partitions, is_hidden_match);
        for (const auto& topic : assignment->topic_partitions) names.push_back(topic.topic_name);
      }
    }
    return names;
  }

  static Names topics_of(const wire::ShareGroupDescribeResponse::DescribedGroup& group) {
    Names names;
    for (const auto& member : group.members)
      for (const auto& topic : member.assignment.topic_partitions) names.push_back(topic.topic_name);
    return names;
  }

  static Names topics_of(const wire::StreamsGroupDescribeResponse::DescribedGroup& group) {
    if (!group.topology || !group.topology->subtopologies) return {};
    return topics_of_topology(*group.topology->subtopologies);
  }
};

}  // namespace

const CheckMaker kFindCoordinatorCheck = make_check<FindCoordinatorCheck>;
const CheckMaker kGroupOffsetsCheck = make_check<GroupOffsetsCheck>;
const CheckMaker kSubscriptionCheck = make_check<SubscriptionCheck>;
const CheckMaker kStreamsHeartbeatCheck = make_check<StreamsHeartbeatCheck>;
const CheckMaker kGroupDescriptionCheck = make_check<GroupDescriptionCheck>;

}  // namespace muir::server
