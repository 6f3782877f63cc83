#include "compat-tests/faults/simulation/workloads/share_member.h"

#include <algorithm>

#include "compat-tests/faults/simulation/clients/records.h"
#include "wire/schema/share_acknowledge_request.h"
#include "wire/schema/share_acknowledge_response.h"
#include "wire/schema/share_fetch_request.h"
#include "wire/schema/share_fetch_response.h"
#include "wire/schema/share_group_heartbeat_request.h"
#include "wire/schema/share_group_heartbeat_response.h"

namespace muir::simulation {

namespace {

class ShareMember final : public GroupMember {
 public:
  ShareMember(const MemberStart& start, ShareHistory& history, ShareNeglect neglect)
      : GroupMember(start),
        history_(history),
        neglect_(neglect),
        topic_(group_.topic_ids.begin()->first),
        topic_id_(group_.topic_ids.begin()->second),
        version_(version_between(random(), 1, 2)) {
    // Members with different subscriptions take another path in the assignor.
    subscription_.emplace_back(topic_);
    if (random().percent(25)) subscription_.emplace_back("shared-missing");
  }

  void poll() override {
    heartbeat();
    if (owned_.empty()) return;
    partition_ = random().pick(owned_).second;
    leader_ = cluster_.leader(topic_, partition_);
    if (leader_ == nullptr) return cluster_.back_off();
    if (session_epoch() == 0 && !open_session()) return;
    consume();
  }

  void leave(bool /*is_permanent*/) override {
    if (leader_ != nullptr && session_epoch() != 0) {
      const wire::ShareAcknowledgeRequest request{.group_id = group_.id, .member_id = id_, .share_session_epoch = -1};
      call_in_session<wire::ShareAcknowledgeResponse>(request);
    }
    epoch_ = -1;
    heartbeat();
  }

 private:
  using Deliveries = std::vector<ShareDelivery>;

  void heartbeat() {
    wire::ShareGroupHeartbeatRequest request{.group_id = group_.id, .member_id = id_, .member_epoch = epoch_};
    if (epoch_ == 0 || has_lost_heartbeat_) request.subscribed_topic_names = subscription_;
    const auto response = coordinator_.call<wire::ShareGroupHeartbeatResponse>(request, 1);
    if (!judge_heartbeat("ShareGroupHeartbeat", response ? response->error_code : kResponseMissing)) return;
    epoch_ = response->member_epoch;
    if (response->assignment) owned_ = group_.with_names(response->assignment->topic_partitions);
  }

  void consume() {
    Deliveries held = fetch({});
    if (held.empty() || neglects_records()) return;
    if (version_ >= 2 && random().percent(10)) {
      for (ShareDelivery& delivery : held) delivery.outcome = ShareOutcome::renew;
      if (!acknowledge(held)) return;
    }
    if (random().percent(30)) held = fetch(with_outcomes(held));
    if (!held.empty()) acknowledge(with_outcomes(held));
  }

  bool neglects_records() {
    if (group_.context.is_stopping) return false;
    return std::chrono::steady_clock::now() < neglect_.always_until || random().percent(neglect_.later_percent);
  }

  Deliveries with_outcomes(Deliveries deliveries) {
    for (ShareDelivery& delivery : deliveries) {
      const bool fails = !group_.context.is_stopping && random().percent(25);
      delivery.outcome = fails ? random().one_of({ShareOutcome::release, ShareOutcome::release, ShareOutcome::reject})
                               : ShareOutcome::accept;
    }
    return deliveries;
  }

  std::int32_t& session_epoch() { return session_epochs_[leader_->address().to_string()]; }

  // Returns nothing if the session has failed.
  template <class Response, class Request>
  std::optional<Response> call_in_session(const Request& request) {
    auto response = leader_->call<Response>(request, version_);
    const ErrorCode error = response ? response->error_code : kResponseMissing;
    if (!coordinator_.judge(Request::kName, error,
                            {ErrorCode::SHARE_SESSION_NOT_FOUND, ErrorCode::INVALID_SHARE_SESSION_EPOCH}))
      response.reset();
    session_epoch() = response ? request.share_session_epoch + 1 : 0;
    return response;
  }

  // The request has no partitions, so the attempts to reach a broker that is down cannot count as deliveries.
  bool open_session() {
    const wire::ShareFetchRequest request{.group_id = group_.id, .member_id = id_, .max_records = 1, .batch_size = 1};
    return call_in_session<wire::ShareFetchResponse>(request).has_value();
  }

  // Adds the partition to a request, with the outcomes of `deliveries`.
  template <class Request>
  void add_partition(Request& request, const Deliveries& deliveries) {
    request.topics.push_back({.topic_id = topic_id_, .partitions = {{.partition_index = partition_}}});
    auto& batches = request.topics.back().partitions.back().acknowledgement_batches;
    for (const ShareDelivery& delivery : deliveries) {
      if (batches.empty() || batches.back().last_offset + 1 != delivery.offset)
        batches.push_back({.first_offset = delivery.offset});
      batches.back().last_offset = delivery.offset;
      batches.back().acknowledge_types.push_back(static_cast<std::int8_t>(delivery.outcome));
      history_.add_acknowledgement(delivery);
    }
  }

  wire::ShareFetchRequest fetch_request(const Deliveries& acknowledged) {
    wire::ShareFetchRequest request{
        .group_id = group_.id, .member_id = id_, .share_session_epoch = session_epoch(), .min_bytes = 1};
    request.max_wait_ms = random().one_of({0, 50, 150});
    request.max_records = group_.context.is_stopping ? 100 : random().one_of({1, 5, 100});
    request.batch_size = random().one_of({1, 100});
    if (version_ >= 2 && random().percent(50)) request.share_acquire_mode = 1;
    add_partition(request, acknowledged);
    request.forgotten_topics_data.push_back({.topic_id = topic_id_});
    for (const auto& [topic, index] : group_.partitions) {
      if (index != partition_) request.forgotten_topics_data.back().partitions.push_back(index);
    }
    return request;
  }

  Deliveries fetch(const Deliveries& acknowledged) {
    const auto requested_at = std::chrono::steady_clock::now();
    const auto response = call_in_session<wire::ShareFetchResponse>(fetch_request(acknowledged));
    if (!response) history_.add_lost_fetch(partition_);
    if (!response || response->responses.empty()) return {};
    const auto& partition = sole_result(sole_result(response->responses).partitions);
    Deliveries deliveries = deliveries_of(partition, requested_at);
    confirm(acknowledged, partition.acknowledge_error_code);
    coordinator_.judge("ShareFetch", partition.error_code);
    return deliveries;
  }

  Deliveries deliveries_of(const wire::ShareFetchResponse::PartitionData& partition,
                           std::chrono::steady_clock::time_point requested_at) {
    const std::vector<Record> records = records_of(partition.records.bytes);
    for (const Record& record : records) history_.add_record(partition_, record.offset, record.value);
    Deliveries deliveries;
    for (const auto& range : partition.acquired_records) {
      for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
        if (std::ranges::count(records, offset, &Record::offset) != 1) {
          violation("acquired record is missing", fmt::format("share partition={} offset={}", partition_, offset));
        }
        deliveries.push_back({partition_, offset, range.delivery_count, leader_->address().to_string(), requested_at});
        history_.add_delivery(deliveries.back());
      }
    }
    return deliveries;
  }

  bool acknowledge(const Deliveries& deliveries) {
    wire::ShareAcknowledgeRequest request{.group_id = group_.id,
                                          .member_id = id_,
                                          .share_session_epoch = session_epoch(),
                                          .is_renew_ack = deliveries.front().outcome == ShareOutcome::renew};
    add_partition(request, deliveries);
    const auto response = call_in_session<wire::ShareAcknowledgeResponse>(request);
    return response && confirm(deliveries, sole_result(sole_result(response->responses).partitions).error_code);
  }

  bool confirm(const Deliveries& deliveries, ErrorCode error) {
    // A leader that has loaded the partition again returns INVALID_REQUEST for offsets that it has not delivered.
    if (!coordinator_.judge("acknowledgement", error, {ErrorCode::INVALID_RECORD_STATE, ErrorCode::INVALID_REQUEST}))
      return false;
    for (const ShareDelivery& delivery : deliveries) history_.add_confirmation(delivery);
    return true;
  }

  ShareHistory& history_;
  const ShareNeglect neglect_;
  const std::string topic_;
  const Uuid topic_id_;
  const std::int16_t version_;
  std::vector<std::string_view> subscription_;
  std::map<std::string, std::int32_t> session_epochs_;  // The next epoch for each broker.
  std::int32_t partition_ = 0;                          // The current poll reads it.
  Connection* leader_ = nullptr;                        // Leads that partition.
};

}  // namespace

GroupMemberPtr new_share_member(const MemberStart& start, ShareHistory& history, ShareNeglect neglect) {
  return std::make_unique<ShareMember>(start, history, neglect);
}

}  // namespace muir::simulation
