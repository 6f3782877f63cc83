#include "server/broker/links/driver/link_topic.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/kraft/channel/controller_channel.h"

namespace muir::server {
namespace {

constexpr std::int32_t kTopicTimeoutMs = 10'000;

}  // namespace

const TopicImage* find_link_topic(const MetadataImage& image, const std::string& link) {
  return image.topics.find(StoredTopicView{link_topic_name(link)});
}

NodeId driver_of(const MetadataImage& image, const std::string& link) {
  const TopicImage* const topic = find_link_topic(image, link);
  const PartitionRegistration* const partition = topic == nullptr ? nullptr : topic->partition(PartitionId{0});
  return partition == nullptr ? kNoNode : partition->leader;
}

// The topic is as safe as that of committed offsets, whose records it carries.
Task<LinkResult<>> create_link_topic(LinkContext& context, std::string link, bool is_dry) {
  const std::string topic = link_topic_name(link);
  const auto replicas = static_cast<std::int16_t>(context.config().offsets_topic_replication_factor);
  const std::string min_isr = replicas > 2 ? "2" : "1";
  wire::CreateTopicsRequest request;
  request.timeout_ms = kTopicTimeoutMs;
  request.validate_only = is_dry;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic;
  wanted.num_partitions = 1;
  wanted.replication_factor = replicas;
  wanted.configs.push_back({.name = "cleanup.policy", .value = "compact"});
  wanted.configs.push_back({.name = "compression.type", .value = "producer"});
  wanted.configs.push_back({.name = "max.message.bytes", .value = "16777216"});
  wanted.configs.push_back({.name = "min.insync.replicas", .value = min_isr});
  wanted.configs.push_back({.name = "segment.bytes", .value = "67108864"});
  wanted.configs.push_back({.name = "unclean.leader.election.enable", .value = "false"});
  wire::CreateTopicsResponse response;
  const auto reply = co_await context.controller().send({request, response});
  if (!reply || response.topics.empty()) co_return LinkError{"The controller has not responded."};
  const auto& result = response.topics.front();
  if (result.error_code == wire::ErrorCode::NONE || result.error_code == wire::ErrorCode::TOPIC_ALREADY_EXISTS)
    co_return LinkResult<>();
  co_return LinkError{fmt::format("Cannot create {} with offsets.topic.replication.factor={}: {}", topic, replicas,
                                  result.error_message.value_or(name(result.error_code))),
                      true};
}

Task<LinkResult<>> delete_link_topic(LinkContext& context, std::string link) {
  const MetadataImagePtr image = context.image();
  const TopicImage* const topic = find_link_topic(*image, link);
  if (topic == nullptr) co_return LinkResult<>();
  wire::DeleteTopicsRequest request;
  request.timeout_ms = kTopicTimeoutMs;
  request.topics.emplace_back().topic_id = topic->id;
  wire::DeleteTopicsResponse response;
  const auto reply = co_await context.controller().send({request, response});
  if (!reply || response.responses.empty()) co_return LinkError{"The controller has not responded."};
  const wire::ErrorCode error = response.responses.front().error_code;
  if (error == wire::ErrorCode::NONE || error == wire::ErrorCode::UNKNOWN_TOPIC_ID) co_return LinkResult<>();
  co_return LinkError{fmt::format("Cannot delete {}: {}.", topic->name.name, name(error))};
}

}  // namespace muir::server
