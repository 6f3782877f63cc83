#pragma once

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "server/config/keys/old_settings.h"
#include "server/metadata/image/configurations_image.h"
#include "server/request/request_context.h"

// Turns the settings of a request that only Kafka 3.9 accepts into ones that every controller accepts.
namespace muir::server {

bool accepts_old_settings(RequestContext& ctx);

// Logs the change.  Returns the new value, which the context keeps, or nothing if the setting is dropped.
std::optional<std::string_view> adapt_old_setting(RequestContext& ctx, std::string_view resource, std::string_view key,
                                                  std::string_view value);

// Returns the keys that have taken the place of a removed one.
std::vector<std::string_view> successors_of(std::string_view key);

template <class Resource>
bool is_old_setting(const Resource& resource, std::string_view key, std::optional<std::string_view> value) {
  ConfigResourceType type = ConfigResourceType::TOPIC;
  if constexpr (requires { resource.resource_type; }) type = config_resource_type_of(resource.resource_type);
  const bool is_of_topic = type == ConfigResourceType::TOPIC;
  // A key that an old controller has stored can still be deleted.
  if (!value || (!is_of_topic && type != ConfigResourceType::BROKER)) return false;
  if (is_of_topic ? is_removed_topic_key(key) : key == "log.message.timestamp.difference.max.ms") return true;
  return key == (is_of_topic ? "segment.bytes" : "log.segment.bytes") && raised_value(key, *value);
}

// Returns an adapted copy of the request, or nothing if it stays as it is.  `resources` is its list of topics or
// resources, and `name` is the name of each.
template <class Request, class Resource>
std::optional<Request> with_current_settings(RequestContext& ctx, const Request& request,
                                             std::vector<Resource> Request::* resources,
                                             std::string_view Resource::* name) {
  const auto has_old_setting = [](const Resource& resource) {
    return std::ranges::any_of(resource.configs,
                               [&](const auto& one) { return is_old_setting(resource, one.name, one.value); });
  };
  if (std::ranges::none_of(request.*resources, has_old_setting) || !accepts_old_settings(ctx)) return std::nullopt;
  Request current = request;
  for (Resource& resource : current.*resources) {
    const auto given = std::exchange(resource.configs, {});
    for (auto one : given) {
      if (is_old_setting(resource, one.name, one.value)) {
        for (const std::string_view key : successors_of(one.name)) {
          if (std::ranges::find(given, key, &decltype(one)::name) == given.end())
            resource.configs.emplace_back(one).name = key;
        }
        one.value = adapt_old_setting(ctx, resource.*name, one.name, *one.value);
        if (!one.value) continue;
      }
      resource.configs.push_back(std::move(one));
    }
  }
  return current;
}

}  // namespace muir::server
