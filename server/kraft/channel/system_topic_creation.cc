#include "server/kraft/channel/system_topic_creation.h"

#include "server/metadata/state/system_topics.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"

namespace muir::server {

Task<ApiError> create_system_topic(ControllerChannel& controller, const NewSystemTopic& topic) {
  wire::CreateTopicsRequest request;
  request.validate_only = topic.validates_only;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic.name;
  wanted.num_partitions = topic.partitions;
  wanted.replication_factor = topic.replicas;
  const SystemTopic* const system = find_system_topic(topic.name);
  for (const auto& [key, value, use] : system != nullptr ? system->settings : std::span<const SystemSetting>())
    if (use != SystemSetting::Use::allowed) wanted.configs.push_back({.name = key, .value = value});
  for (const auto& [key, value] : topic.settings) wanted.configs.push_back({.name = key, .value = value});
  wire::CreateTopicsResponse response;
  const auto reply = co_await controller.send({request, response});
  if (!reply || response.topics.empty())
    co_return ApiError(wire::ErrorCode::REQUEST_TIMED_OUT, "The controller has not responded.");
  const auto& result = response.topics.front();
  if (result.error_code == wire::ErrorCode::NONE || result.error_code == wire::ErrorCode::TOPIC_ALREADY_EXISTS)
    co_return ApiError();
  co_return ApiError(result.error_code, std::string(result.error_message.value_or(name(result.error_code))));
}

}  // namespace muir::server
