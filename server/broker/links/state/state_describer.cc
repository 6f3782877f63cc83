#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/broker/links/state/described_records.h"
#include "server/broker/links/state/record_renaming.h"
#include "server/broker/links/state/state_requests.h"
#include "server/broker/links/state/state_session.h"
#include "server/coordinator/group/group_record.h"
#include "server/coordinator/share_state/share_state_record.h"
#include "server/runtime/yield_to_loop.h"
#include "wire/codec/valid_text.h"
#include "wire/schema/consumer_group_describe_request.h"
#include "wire/schema/describe_groups_request.h"
#include "wire/schema/describe_share_group_offsets_request.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"
#include "wire/schema/share_group_describe_request.h"
#include "wire/schema/streams_group_describe_request.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::size_t kNamesPerRequest = 100;
constexpr std::size_t kDescribedRecordMicroseconds = 4;
constexpr std::int64_t kDescribedTimeStepMs = 60'000;  // An idle link writes nothing in between.
constexpr std::int16_t kOffsetFetchOfManyGroups = 8;

// Builds the new sections in one pass.  The first failure ends it.
class StateDescriber {
 public:
  StateDescriber(StateSession& session, FollowedTopic topic)
      : session_(session),
        source_(*session.source),
        table_(session.store.table()),
        topic_(topic),
        main_(topic),
        other_bytes_(table_.bytes_without(topic)) {}

  Task<LinkResult<>> run();

 private:
  struct Chunk {
    ListedState listed;
    std::vector<std::string_view> names;
  };

  Task<LinkResult<>> add_unlisted();
  Task<LinkResult<>> find_coordinator(StateListing::value_type& unlisted);
  std::vector<Chunk> chunks() const;
  Task<LinkResult<>> describe(const Chunk& chunk);
  template <class Response, class Request>
  Task<void> describe_groups(const Chunk& chunk, std::vector<std::string_view> Request::* ids);
  Task<void> fetch_offsets(const Chunk& chunk);
  template <class Group>
  Task<void> add_offsets(std::string_view id, const Group& group);
  Task<void> fetch_share_offsets(const Chunk& chunk);
  Task<void> describe_transactions(const Chunk& chunk);
  Task<void> publish(FollowedTopic topic, StateSection& section);

  // Returns whether the response has the state of this name.
  bool accepts(std::string_view name, ErrorCode error);
  bool has_all(const Chunk& chunk, std::size_t count);
  void add(FollowedTopic topic, const CoordinatorRecord& record);
  void add_rejoining(std::string_view group, std::string_view member, std::string_view host,
                     std::string_view client_id);
  void check_limits();
  void fail(LinkError error) {
    if (outcome_) outcome_ = std::move(error);
  }

  StateSession& session_;
  SourceCluster& source_;
  StateTable& table_;
  const FollowedTopic topic_;
  StateSection main_;
  StateSection shares_{FollowedTopic::shares};
  const std::size_t other_bytes_;
  StateListing listing_;
  TurnBudget budget_;
  LinkResult<> outcome_;
};

Task<LinkResult<>> StateDescriber::run() {
  auto listed = co_await list_state(source_, session_.names, topic_);
  LinkResult<> done;
  if (listed) {
    listing_ = std::move(*listed);
    done = co_await add_unlisted();
  } else if (topic_ != FollowedTopic::transactions ||
             !listed.error().is_final) {  // Kafka lists transactions from 3.0 on.
    done = listed.error();
  } else if (std::ranges::any_of(table_.sections(topic_), [](const auto* one) { return one->name_count() > 0; })) {
    done =
        LinkError{"The source no longer shows its transactions. Allow the link's login to read __transaction_state."};
  }
  const std::vector<Chunk> all = chunks();
  const IndexedWork describe_one = [&](std::size_t i) { return describe(all[i]); };
  if (done) done = co_await run_for_each_index(all.size(), describe_one);
  if (done && topic_ != FollowedTopic::shares) co_await publish(topic_, main_);
  if (done && topic_ != FollowedTopic::transactions) co_await publish(FollowedTopic::shares, shares_);
  co_await main_.clear();
  co_return done;
}

// The lists lack a name while its coordinator moves, and after the login has lost its permission.  So only the
// coordinator can say that it was deleted.
Task<LinkResult<>> StateDescriber::add_unlisted() {
  const bool is_group = topic_ != FollowedTopic::transactions;
  std::vector<StateListing::value_type*> unlisted;
  const auto sections = table_.sections(is_group ? FollowedTopic::groups : topic_);
  for (const StateSection* const section : sections) {
    const auto names = section->names();
    for (const std::string_view name : names) {
      if (budget_.is_spent(2)) co_await budget_.next();
      if (is_group ? !session_.names.has_group(name) : !session_.names.has_transactional_id(name)) continue;
      const auto [entry, is_new] = listing_.try_emplace(session_.names.to_source(name));
      if (is_new && is_group) entry->second.type = section->group_type(name);
      if (is_new && (topic_ != FollowedTopic::shares || entry->second.type == "share")) unlisted.push_back(&*entry);
    }
  }
  const IndexedWork find = [&](std::size_t i) { return find_coordinator(*unlisted[i]); };
  co_return co_await run_for_each_index(unlisted.size(), find);
}

Task<LinkResult<>> StateDescriber::find_coordinator(StateListing::value_type& unlisted) {
  const std::optional<std::int16_t> last_version_with_one_key = 3;
  const wire::FindCoordinatorRequest request{
      .key = unlisted.first, .key_type = static_cast<std::int8_t>(topic_ == FollowedTopic::transactions)};
  const auto received = co_await source_.call_any<wire::FindCoordinatorResponse>(request, last_version_with_one_key);
  if (!received) co_return received.error();
  if (accepts(unlisted.first, received->message.error_code))
    unlisted.second.coordinator = NodeId{received->message.node_id};
  co_return outcome_;
}

std::vector<StateDescriber::Chunk> StateDescriber::chunks() const {
  std::vector<Chunk> all;
  std::map<ListedState, std::size_t> open;
  for (const auto& [name, listed] : listing_) {
    if (topic_ == FollowedTopic::shares && listed.type != "share") continue;
    const auto [at, is_new] = open.try_emplace(listed, all.size());
    if (is_new) all.push_back({listed, {}});
    all[at->second].names.emplace_back(name);
    if (all[at->second].names.size() == kNamesPerRequest) open.erase(at);
  }
  return all;
}

template <class Response, class Request>
Task<void> StateDescriber::describe_groups(const Chunk& chunk, std::vector<std::string_view> Request::* ids) {
  Request request;
  request.*ids = chunk.names;
  const auto received = co_await source_.call<Response>(chunk.listed.coordinator, request);
  if (!received) fail(received.error());
  if (!received || !has_all(chunk, received->message.groups.size())) co_return;
  for (const auto& group : received->message.groups) {
    // The source hides a group that also reads a topic which the login may not describe.  Its offsets are still copied.
    if (group.error_code == ErrorCode::TOPIC_AUTHORIZATION_FAILED || !accepts(group.group_id, group.error_code))
      continue;
    const DescribedGroupRecords described = described_records(group);
    for (const CoordinatorRecord& record : described.records) {
      add(FollowedTopic::groups, record);
      if (budget_.is_spent(kDescribedRecordMicroseconds)) co_await budget_.next();
    }
    for (const auto& member : group.members) {
      if (!described.has_members) add_rejoining(group.group_id, member.member_id, member.client_host, member.client_id);
      if (budget_.is_spent(1)) co_await budget_.next();
    }
  }
}

Task<LinkResult<>> StateDescriber::describe(const Chunk& chunk) {
  const std::string& type = chunk.listed.type;
  if (topic_ == FollowedTopic::transactions) co_await describe_transactions(chunk);
  if (type == "share") co_await fetch_share_offsets(chunk);
  if (topic_ != FollowedTopic::groups) co_return outcome_;
  if (type == "classic")
    co_await describe_groups<wire::DescribeGroupsResponse>(chunk, &wire::DescribeGroupsRequest::groups);
  if (type == "consumer")
    co_await describe_groups<wire::ConsumerGroupDescribeResponse>(chunk,
                                                                  &wire::ConsumerGroupDescribeRequest::group_ids);
  if (type == "share")
    co_await describe_groups<wire::ShareGroupDescribeResponse>(chunk, &wire::ShareGroupDescribeRequest::group_ids);
  if (type == "streams")
    co_await describe_groups<wire::StreamsGroupDescribeResponse>(chunk, &wire::StreamsGroupDescribeRequest::group_ids);
  if (type != "share" && outcome_) co_await fetch_offsets(chunk);
  co_return outcome_;
}

template <class Group>
Task<void> StateDescriber::add_offsets(std::string_view id, const Group& group) {
  if (!accepts(id, group.error_code)) co_return;
  for (const auto& topic : group.topics) {
    for (const auto& one : topic.partitions) {
      if (!accepts(id, one.error_code) || one.committed_offset < 0) continue;
      const wire::OffsetCommitValue value{.offset = one.committed_offset,
                                          .leader_epoch = one.committed_leader_epoch,
                                          .metadata = one.metadata.value_or("")};
      add(FollowedTopic::groups, offset_commit_record(id, topic.name, one.partition_index, value));
      if (budget_.is_spent(kDescribedRecordMicroseconds)) co_await budget_.next();
    }
  }
}

// One request has all groups from Kafka 3.0 on.
Task<void> StateDescriber::fetch_offsets(const Chunk& chunk) {
  const NodeId coordinator = chunk.listed.coordinator;
  const auto highest = co_await source_.version_of(coordinator, wire::ApiKey::OFFSET_FETCH);
  if (!highest) fail(highest.error());
  if (!highest) co_return;
  const std::optional<std::int16_t> version = std::min(*highest, kOffsetFetchOfManyGroups);
  wire::OffsetFetchRequest request;
  if (version == kOffsetFetchOfManyGroups) {
    for (const std::string_view id : chunk.names) request.groups.push_back({.group_id = id, .topics = std::nullopt});
    const auto received = co_await source_.call<wire::OffsetFetchResponse>(coordinator, request, version);
    if (!received) fail(received.error());
    if (!received || !has_all(chunk, received->message.groups.size())) co_return;
    for (const auto& group : received->message.groups) co_await add_offsets(group.group_id, group);
    co_return;
  }
  request.topics.reset();
  for (const std::string_view id : chunk.names) {
    request.group_id = id;
    const auto received = co_await source_.call<wire::OffsetFetchResponse>(coordinator, request, version);
    if (!received) fail(received.error());
    if (!outcome_) co_return;
    co_await add_offsets(id, received->message);
  }
}

Task<void> StateDescriber::fetch_share_offsets(const Chunk& chunk) {
  wire::DescribeShareGroupOffsetsRequest request;
  for (const std::string_view id : chunk.names) request.groups.push_back({.group_id = id, .topics = std::nullopt});
  const auto received =
      co_await source_.call<wire::DescribeShareGroupOffsetsResponse>(chunk.listed.coordinator, request);
  if (!received) fail(received.error());
  if (!received || !has_all(chunk, received->message.groups.size())) co_return;
  for (const auto& group : received->message.groups) {
    if (!accepts(group.group_id, group.error_code) || group.topics.empty()) continue;
    if (topic_ == FollowedTopic::groups) add(topic_, initialized_shares_record(group));
    for (const auto& topic : group.topics) {
      if (!session_.names.topic(topic.topic_name)) continue;
      for (const auto& one : topic.partitions) {
        if (!accepts(group.group_id, one.error_code)) continue;
        StoredShareState stored;
        stored.state.start_offset = one.start_offset;
        stored.state.delivery_complete_count = one.start_offset < 0 ? -1 : 0;
        add(FollowedTopic::shares,
            share_snapshot_record({std::string(group.group_id), topic.topic_id, one.partition_index}, stored));
        if (budget_.is_spent(kDescribedRecordMicroseconds)) co_await budget_.next();
      }
    }
  }
}

// The response has only the topics that the login may describe.
Task<void> StateDescriber::describe_transactions(const Chunk& chunk) {
  const bool shows_offsets = shows_offsets_of_transactions(source_);
  const wire::DescribeTransactionsRequest request{.transactional_ids = chunk.names};
  const auto received = co_await source_.call<wire::DescribeTransactionsResponse>(chunk.listed.coordinator, request);
  if (!received) fail(received.error());
  if (!received || !has_all(chunk, received->message.transaction_states.size())) co_return;
  for (const auto& one : received->message.transaction_states) {
    if (accepts(one.transactional_id, one.error_code) && one.transaction_state != "Dead")
      add(topic_, described_record(one, shows_offsets));
    if (budget_.is_spent(kDescribedRecordMicroseconds)) co_await budget_.next();
  }
}

Task<void> StateDescriber::publish(FollowedTopic topic, StateSection& section) {
  StateTable::Part& part = table_.part(topic, StateTable::kDescribed);
  co_await part.section.replace_by(section);
  const std::int64_t now_ms = session_.context.shard().clock().wall_ms();
  part.position = StatePosition{.scope = session_.scope, .described_ms = now_ms - now_ms % kDescribedTimeStepMs};
  co_await table_.keep_only(topic, StateTable::kDescribed, 0);
}

bool StateDescriber::accepts(std::string_view name, ErrorCode error) {
  const bool is_deleted = error == ErrorCode::GROUP_ID_NOT_FOUND || error == ErrorCode::TRANSACTIONAL_ID_NOT_FOUND ||
                          error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  if (outcome_ && error != ErrorCode::NONE && !is_deleted) {
    const std::string_view remedy = error == ErrorCode::GROUP_AUTHORIZATION_FAILED
                                        ? " Allow the link's login to describe it, or set groups.exclude."
                                        : "";
    fail({fmt::format("The source does not describe the {} {}: {}.{}",
                      topic_ == FollowedTopic::transactions ? "transactional id" : "group", printable_source_text(name),
                      wire::name(error), remedy)});
  }
  return outcome_ && error == ErrorCode::NONE;
}

bool StateDescriber::has_all(const Chunk& chunk, std::size_t count) {
  if (count != chunk.names.size())
    fail({fmt::format("The source has sent {} descriptions for {} names.", count, chunk.names.size())});
  return outcome_.has_value();
}

void StateDescriber::add(FollowedTopic topic, const CoordinatorRecord& record) {
  if (!outcome_) return;
  const wire::RecordView view{.key = ByteView(record.key), .value = ByteView(*record.value)};
  auto change = rename_state_record(session_.names, topic, view);
  if (!change && topic == FollowedTopic::groups && session_.names.infers_groups())
    change = other_offset_of(session_.names, view);
  if (change) (topic == FollowedTopic::shares ? shares_ : main_).apply(std::move(*change));
  check_limits();
}

void StateDescriber::add_rejoining(std::string_view group, std::string_view member, std::string_view host,
                                   std::string_view client_id) {
  wire::ReplacedTexts replaced;
  if (!outcome_ || !wire::replace_invalid_text(group, replaced)) return;
  if (const auto stored = session_.names.group(group)) {
    main_.set(EntryKey{*stored, EntryKey::kRejoiningMember, member}.text(),
              StateEntry{printable_source_text(host) + '\0' + printable_source_text(client_id)});
  }
  check_limits();
}

void StateDescriber::check_limits() {
  if (session_.is_cancelled) fail({"The link has changed."});
  if (std::cmp_greater(other_bytes_ + main_.bytes() + shares_.bytes(), source_.settings().state_bytes_max))
    fail(state_is_too_large(source_));
}

}  // namespace

Task<LinkResult<>> describe_state(StateSession& session, FollowedTopic topic) {
  StateDescriber describer(session, topic);
  co_return co_await describer.run();
}

}  // namespace muir::server
