#pragma once

#include <map>
#include <string_view>
#include <utility>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/request_context.h"
#include "server/request/services.h"

namespace muir::server {

// This tagged field of a partition has the commit time of OffsetCommit 1, as an int64.
inline constexpr std::uint32_t kCommitTimeTag = 10'000;

// The steps that OffsetCommit and TxnOffsetCommit have in common.  Their topics and partitions have the same fields.
// The response lists topics in the order in which they first get a result.
// Owner: the handler of one request.
template <class Request, class Response>
class OffsetCommitter {
 public:
  // `by_id`: this version of the request names topics by their ids.
  OffsetCommitter(RequestContext& ctx, const Request& request, bool by_id)
      : ctx_(ctx), request_(request), by_id_(by_id) {
    command_.group_id = request.group_id;
    command_.member = {request.member_id, request.group_instance_id};
    command_.version = ctx.api_version;
    command_.generation_id = request.generation_id_or_member_epoch;
  }

  CommitCommand& command() { return command_; }

  // Returns the response in which every partition of the request has this error.
  Response refuse(wire::ErrorCode error) {
    for (const auto& topic : request_.topics) add_all(topic, error);
    return take_response();
  }

  // Moves the partitions that exist and that the client may read into the command.  The others get their errors.
  Task<void> admit_partitions() {
    for (const auto& request_topic : request_.topics) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      if (const TopicImage* topic = find_topic(request_topic)) admit_topic(request_topic, *topic);
    }
  }

  // Commits the admitted partitions, and returns the result for respond().
  Task<PartitionCodes> commit(InTransaction transaction = {}) {
    if (command_.topics.empty()) co_return PartitionCodes{};
    const auto decide = [this](GroupMachine& machine, Moment now, Effects& effects) {
      return machine.commit_offsets(command_, now, effects);
    };
    const MetadataImagePtr image = ctx_.services().metadata.image();
    auto committed =
        co_await ctx_.services().get<BrokerServices>().groups.execute(image, command_.group_id, decide, transaction);
    if (committed.error != wire::ErrorCode::NONE) committed.value.error = committed.error;
    co_return std::move(committed.value);
  }

  // Returns the response, with `codes` for the admitted partitions.
  Task<Response> respond(const PartitionCodes& codes) {
    for (std::size_t t = 0; t < command_.topics.size(); ++t) {
      if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
      const CommitCommand::Topic& topic = command_.topics[t];
      const std::string_view name = ctx_.keep(topic.name);
      for (std::size_t p = 0; p < topic.partitions.size(); ++p) {
        const wire::ErrorCode error = codes.error == wire::ErrorCode::NONE ? codes.topics[t][p] : codes.error;
        add(name, by_id_ ? topic.id : kZeroUuid, topic.partitions[p].index, error);
      }
    }
    co_return take_response();
  }

 private:
  using RequestTopic = typename decltype(Request::topics)::value_type;

  // Returns the topic.  If it is refused, adds its partitions to the response with the error and returns null.
  const TopicImage* find_topic(const RequestTopic& request_topic) {
    const TopicImage* topic = by_id_ ? ctx_.find_topic(request_topic.topic_id)
                                     : ctx_.image().topics.find(StoredTopicView(request_topic.name));
    const StoredTopicView name = topic ? topic->name.view() : StoredTopicView(request_topic.name);
    if (by_id_ && !topic) {
      add_all(request_topic, wire::ErrorCode::UNKNOWN_TOPIC_ID);
    } else if (!ctx_.may_topic(auth::Operation::READ, name)) {
      add_all(request_topic, wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED);
      return nullptr;
    } else if (!topic) {
      add_all(request_topic, wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    }
    return topic;
  }

  void admit_topic(const RequestTopic& request_topic, const TopicImage& topic) {
    CommitCommand::Topic admitted{topic.name.name, topic.id, {}};
    for (const auto& partition : request_topic.partitions) {
      if (!topic.partition(PartitionId{partition.partition_index})) {
        add(request_topic.name, request_topic.topic_id, partition.partition_index,
            wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
        continue;
      }
      admitted.partitions.push_back({partition.partition_index, partition.committed_offset,
                                     partition.committed_leader_epoch,
                                     std::string(partition.committed_metadata.value_or(""))});
      if (const auto time = partition.unknown_tagged_fields.find(kCommitTimeTag);
          time && time->size() == sizeof(std::int64_t))
        admitted.partitions.back().commit_time_ms = load_big_endian<std::int64_t>(time->data());
    }
    if (!admitted.partitions.empty()) command_.topics.push_back(std::move(admitted));
  }

  void add(std::string_view topic, const Uuid& id, std::int32_t partition, wire::ErrorCode error) {
    const auto key = by_id_ ? std::pair{std::string_view(), id} : std::pair{topic, kZeroUuid};
    const auto [place, is_new] = places_.try_emplace(key, response_.topics.size());
    if (is_new) response_.topics.push_back({.name = topic, .topic_id = id});
    response_.topics[place->second].partitions.push_back({.partition_index = partition, .error_code = error});
  }

  void add_all(const RequestTopic& topic, wire::ErrorCode error) {
    for (const auto& partition : topic.partitions) add(topic.name, topic.topic_id, partition.partition_index, error);
  }

  Response take_response() { return std::move(response_); }

  RequestContext& ctx_;
  const Request& request_;
  const bool by_id_;
  CommitCommand command_;
  Response response_;
  std::map<std::pair<std::string_view, Uuid>, std::size_t> places_;  // Indexes in response_.topics.
};

}  // namespace muir::server
