#include "server/broker/links/driver/link_topic.h"

#include <fmt/format.h>

#include "server/kraft/channel/controller_channel.h"
#include "server/kraft/channel/system_topic_creation.h"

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
  NewSystemTopic topic{.name = link_topic_name(link),
                       .replicas = context.config().offsets_topic_replication_factor,
                       .validates_only = is_dry};
  topic.settings["min.insync.replicas"] = topic.replicas > 2 ? "2" : "1";
  const ApiError error = co_await create_system_topic(context.controller(), topic);
  if (!error.failed()) co_return LinkResult<>();
  if (error.code == wire::ErrorCode::REQUEST_TIMED_OUT) co_return LinkError{*error.message};
  co_return LinkError{fmt::format("Cannot create {} with offsets.topic.replication.factor={}: {}", topic.name,
                                  topic.replicas, *error.message),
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
