#include "compat-tests/faults/simulation/workloads/consumer_member.h"

#include "wire/schema/consumer_group_heartbeat_request.h"
#include "wire/schema/consumer_group_heartbeat_response.h"

namespace muir::simulation {

namespace {

class ConsumerMember final : public GroupMember {
 public:
  ConsumerMember(const MemberStart& start, std::vector<std::string_view> topics)
      : GroupMember(start), topics_(std::move(topics)), version_(random().percent(25) ? 0 : 1) {
    if (version_ == 0) id_.clear();
    if (random().percent(60)) assignor_ = random().one_of({"uniform", "range"});
    subscribe();
  }

  void poll() override {
    commit_sometimes(9);
    if (group_.context.is_stopping ? is_narrowed_ : random().percent(3)) subscribe();
    release_revoked();
    const auto response = coordinator_.call<Response>(next_request(), version_);
    needs_full_request_ =
        !judge_heartbeat("ConsumerGroupHeartbeat", response ? response->error_code : kResponseMissing);
    if (needs_full_request_) return;
    if (response->member_id) id_ = *response->member_id;
    epoch_ = response->member_epoch;
    if (response->assignment) claim(group_.with_names(response->assignment->topic_partitions));
  }

  void leave(bool is_permanent) override {
    if (id_.empty()) return;
    epoch_ = leave_epoch(is_permanent);
    const auto response = coordinator_.call<Response>(short_request(), version_);
    judge_heartbeat("ConsumerGroupHeartbeat", response ? response->error_code : kResponseMissing);
  }

 private:
  using Request = wire::ConsumerGroupHeartbeatRequest;
  using Response = wire::ConsumerGroupHeartbeatResponse;

  void subscribe() {
    is_narrowed_ = !group_.context.is_stopping && random().percent(25);
    needs_full_request_ = true;
    names_ = topics_;
    if (is_narrowed_) names_.resize(1);
    regex_.clear();
    if (version_ == 0 || random().percent(60)) return;
    for (const std::string_view name : names_) regex_.append(regex_.empty() ? "" : "|").append(name);
    names_.clear();
  }

  Request short_request() const {
    return {.group_id = group_.id, .member_id = id_, .member_epoch = epoch_, .instance_id = instance_id_};
  }

  Request next_request() {
    Request request = short_request();
    // A late heartbeat may restore an old subscription, or get the response that has a new assignment.
    const bool is_full = needs_full_request_ || (has_lost_heartbeat_ && random().percent(30));
    if (is_full || owned_ != reported_ || random().percent(50)) report_partitions(request.topic_partitions.emplace());
    if (!is_full) return request;
    request.rack_id = "rack";
    request.rebalance_timeout_ms = 3000;
    request.subscribed_topic_names = names_;
    if (version_ >= 1) request.subscribed_topic_regex = regex_;
    request.server_assignor = assignor_;
    return request;
  }

  void report_partitions(std::vector<Request::TopicPartitions>& topics) {
    reported_ = owned_;
    for (const auto& [name, index] : owned_) {
      const Uuid& id = group_.topic_ids.at(name);
      if (topics.empty() || topics.back().topic_id != id) topics.push_back({.topic_id = id});
      topics.back().partitions.push_back(index);
    }
  }

  const std::vector<std::string_view> topics_;
  const std::int16_t version_;
  std::optional<std::string_view> assignor_;
  std::vector<std::string_view> names_;
  std::string regex_;
  GroupAssignment reported_;
  bool is_narrowed_ = false;
  bool needs_full_request_ = true;
};

// Adds a mistake to a valid first heartbeat, and returns its error.
ErrorCode add_consumer_mistake(wire::ConsumerGroupHeartbeatRequest& request, Random& random) {
  switch (random.below(5)) {
    case 0:
      request.subscribed_topic_regex = "(";
      return ErrorCode::INVALID_REGULAR_EXPRESSION;
    case 1:
      request.server_assignor = "unknown";
      return ErrorCode::UNSUPPORTED_ASSIGNOR;
    case 2:
      request.topic_partitions.reset();
      return ErrorCode::INVALID_REQUEST;
    case 3:
      request.subscribed_topic_regex.reset();
      return ErrorCode::INVALID_REQUEST;
    default:
      request.member_epoch = random.between(-3, -2);
      return ErrorCode::INVALID_REQUEST;
  }
}

}  // namespace

GroupMemberPtr new_consumer_member(const MemberStart& start, std::vector<std::string_view> topics) {
  return std::make_unique<ConsumerMember>(start, std::move(topics));
}

void send_invalid_consumer_heartbeat(GroupClient& client, Random& random) {
  wire::ConsumerGroupHeartbeatRequest request{
      .group_id = client.id(), .member_id = "invalid", .rebalance_timeout_ms = 3000, .subscribed_topic_regex = "none"};
  request.topic_partitions.emplace();
  const ErrorCode expected = add_consumer_mistake(request, random);
  const auto response = client.call<wire::ConsumerGroupHeartbeatResponse>(request, 1);
  if (client.judge("invalid ConsumerGroupHeartbeat", response ? response->error_code : kResponseMissing, {expected})) {
    violation("missing error", fmt::format("ConsumerGroupHeartbeat expected={}", wire::name(expected)));
  }
}

}  // namespace muir::simulation
