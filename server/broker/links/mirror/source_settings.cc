#include "server/broker/links/mirror/source_settings.h"

#include "server/config/topics/describe.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server {

Task<LinkResult<DescribedSettings>> describe_at_source(SourceCluster& source, std::int8_t type,
                                                       std::span<const std::string> names, NodeId node) {
  DescribedSettings described;
  wire::DescribeConfigsRequest request;
  for (const std::string& name : names) {
    request.resources.push_back({.resource_type = type, .resource_name = name, .configuration_keys = std::nullopt});
    described.try_emplace(name);
  }
  const auto received = co_await source.call<wire::DescribeConfigsResponse>(node, request);
  if (!received) co_return received.error();
  for (const auto& result : received->message.results) {
    const auto found = described.find(result.resource_name);
    if (found == described.end()) continue;
    found->second.error = result.error_code;
    for (const auto& entry : result.configs) {
      const auto origin = static_cast<ConfigSource>(entry.config_source);
      const bool is_own = origin == ConfigSource::DYNAMIC_TOPIC_CONFIG || origin == ConfigSource::DYNAMIC_GROUP_CONFIG;
      ConfigMap& into = is_own ? found->second.own : found->second.inherited;
      constexpr std::size_t kBytes = SourceSettings::kTextBytesMax;
      if (entry.value && into.size() < SourceSettings::kKeysMax)
        into.emplace(entry.name.substr(0, kBytes), entry.value->substr(0, kBytes));
    }
  }
  co_return std::move(described);
}

}  // namespace muir::server
