#include "compat-tests/faults/simulation/workloads/admin_topic.h"

#include "compat-tests/faults/simulation/clients/records.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/create_partitions_response.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::simulation {

namespace {

constexpr std::int32_t kAdminTimeoutMs = 2500;
constexpr std::int32_t kAdminPartitionsMax = 3;

}  // namespace

void AdminTopic::step() {
  if (!ensure_exists()) return;
  const std::size_t choice = client_.random().below(100);
  if (choice < 7) return remove(current_->id);
  if (choice < 13) return add_partition();
  if (choice < 16) return add_share_state();
  if (choice < 35) return commit();
  if (choice < 90) return produce();
  if (setting().change(client_, history_)) current_->has_setting = true;
}

// Returns the id zero if the broker has no such topic, and nothing without a response.
std::optional<AdminTopic::Incarnation> AdminTopic::look_up(Connection& broker) const {
  wire::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics->push_back({.name = name_});
  const auto response = broker.call<wire::MetadataResponse>(request, 12);
  if (!response) return std::nullopt;
  const auto& topic = sole_result(response->topics);
  return Incarnation{topic.topic_id, static_cast<std::int32_t>(topic.partitions.size())};
}

bool AdminTopic::ensure_exists() {
  if (current_) return true;
  const wire::CreateTopicsRequest request{.topics = {{.name = name_, .num_partitions = 1, .replication_factor = -1}},
                                          .timeout_ms = kAdminTimeoutMs};
  const auto response = client_.any_broker().call<wire::CreateTopicsResponse>(request, 7);
  const ErrorCode error = response ? sole_result(response->topics).error_code : kResponseMissing;
  if (error == ErrorCode::TOPIC_ALREADY_EXISTS) {
    adopt_existing();
  } else if (judge_error(client_, "CreateTopics topic=" + name_, error, {ErrorCode::INVALID_REPLICATION_FACTOR})) {
    current_ = Incarnation{response->topics.front().topic_id, 1};
  }
  if (current_) note("Created " + label());
  return current_.has_value();
}

// A creation without a response has succeeded, or a deletion without a response has failed.
void AdminTopic::adopt_existing() {
  std::optional<Incarnation> found = look_up(client_.any_broker());
  if (!found || found->id.is_zero() || deleted_.contains(found->id)) return;
  if (retired_.contains(found->id)) return remove(found->id);
  current_ = std::move(found);
}

void AdminTopic::remove(Uuid id) {
  current_.reset();
  retired_.insert(id);
  const std::string details = fmt::format("topic={} id={}", name_, id.to_string());
  const wire::DeleteTopicsRequest request{.topics = {{.topic_id = id}}, .timeout_ms = kAdminTimeoutMs};
  const auto response = client_.any_broker().call<wire::DeleteTopicsResponse>(request, 6);
  const ErrorCode error = response ? sole_result(response->responses).error_code : kResponseMissing;
  if (!judge_error(client_, "DeleteTopics " + details, error)) return;
  note("Deleted " + details);
  deleted_.insert(id);
}

void AdminTopic::add_partition() {
  const std::int32_t count = current_->partitions + 1;
  if (count > kAdminPartitionsMax) return;
  const wire::CreatePartitionsRequest request{.topics = {{.name = name_, .count = count, .assignments = std::nullopt}},
                                              .timeout_ms = kAdminTimeoutMs};
  const std::int16_t version = version_between(client_.random(), 0, 3);
  const auto response = client_.any_broker().call<wire::CreatePartitionsResponse>(request, version);
  const ErrorCode error = response ? sole_result(response->results).error_code : kResponseMissing;
  if (!judge_error(client_, "CreatePartitions " + label(), error,
                   {ErrorCode::INVALID_PARTITIONS, ErrorCode::INVALID_REPLICATION_FACTOR}))
    return;
  note(fmt::format("Added partition {} count={}", label(), count));
  current_->partitions = count;
}

void AdminTopic::produce() {
  Connection* const leader = client_.leader(name_, 0);
  // Produce has only the name, so a stale leader would append to a deleted topic.
  const std::optional<Incarnation> known = leader != nullptr ? look_up(*leader) : std::nullopt;
  if (!known || known->id != current_->id) return client_.back_off();
  const std::string value = std::to_string(++values_);
  const std::optional<std::int64_t> offset = produce_once(*leader, name_, 0, value);
  if (!offset) return client_.back_off();
  topic_of_value_[value] = current_->id;
  if (!current_->records.emplace(*offset, value).second) {
    violation("lost record", fmt::format("{} partition=0 offset={} was acknowledged twice", label(), *offset));
  }
}

void AdminTopic::commit() {
  const std::int64_t offset = history_.begin(label());
  if (!group_.judge(
          "OffsetCommit",
          group_.commit({.partition = {name_, 0}, .offset = offset, .version = 10, .topic_id = current_->id})))
    return;
  history_.acknowledge(label(), offset);
  if (const auto offsets = group_.fetch_offsets()) check_offset(*offsets);
}

// The key in the history has the topic id, so the offset of a deleted topic is wrong too.
void AdminTopic::check_offset(const GroupOffsets& offsets) {
  const std::string problem = history_.problem_of_read(label(), offset_in(offsets, {name_, 0}));
  if (!problem.empty()) violation("wrong committed offset", fmt::format("group={}: {}", group_.id(), problem));
}

// The coordinators have to remove this state when the topic is deleted.
void AdminTopic::add_share_state() {
  GroupClient sharers(client_, "admin-sharers");
  sharers.judge("AlterShareGroupOffsets", sharers.alter_share_offset({name_, 0}, 0));
}

std::string AdminTopic::problem_in_metadata(Connection& broker) {
  const std::optional<Incarnation> found = look_up(broker);
  if (!found) return "Metadata has no response";
  if (deleted_.contains(found->id)) return fmt::format("deleted topic={} id={} exists", name_, found->id.to_string());
  if (!current_) return {};
  if (found->id != current_->id) return label() + " is missing";
  if (found->partitions < current_->partitions)
    return fmt::format("{} has {} partitions, not {}", label(), found->partitions, current_->partitions);
  const std::optional<std::int64_t> value = setting().read(broker);
  if (!value) return "DescribeConfigs fails for " + label();
  if (!current_->has_setting && *value == WriteHistory::kAbsent) return {};
  return history_.problem_of_read(setting().name(), *value);
}

void AdminTopic::verify_contents() {
  const std::size_t before = current_->records.size();
  client_.insist("produce to " + label(), [&] {
    produce();
    return current_->records.size() > before;
  });
  client_.back_off();  // The cache may have the id of a deleted topic.
  std::map<std::int64_t, std::string> stored;
  for (const Record& record : read_partition(client_, name_, 0)) {
    stored[record.offset] = record.value;
    const auto topic = topic_of_value_.find(record.value);
    if (topic == topic_of_value_.end() || topic->second == current_->id) continue;
    violation("record of a deleted topic",
              fmt::format("{} partition=0 offset={} value={}", label(), record.offset, record.value));
  }
  for (const auto& [offset, value] : current_->records) {
    if (stored[offset] != value)
      violation("lost record", fmt::format("{} partition=0 offset={} value={}", label(), offset, value));
  }
  check_offset(group_.await_offsets());
}

}  // namespace muir::simulation
