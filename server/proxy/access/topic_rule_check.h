#pragma once

#include <map>
#include <optional>
#include <span>
#include <string_view>

#include "server/config/topic_policy.h"
#include "server/errors/api_error.h"
#include "server/proxy/access/access_services.h"
#include "server/request/request_context.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/streams_group_heartbeat_request.h"

namespace muir::server {

// Applies a tenant's rules to the topics that one request creates or alters.  It may add settings to the request.
// Without a tenant it does nothing.  Owner: the check of the request.
class TopicRuleCheck {
 public:
  using StreamsTopic = wire::StreamsGroupHeartbeatRequest::TopicInfo;

  TopicRuleCheck(RequestContext& ctx, AccessServices& services) : ctx_(ctx), services_(services) {}

  // Also gives the topics the tenant's defaults.
  Task<void> apply(wire::CreateTopicsRequest& request);
  // Does nothing unless the request is AlterConfigs or IncrementalAlterConfigs.
  Task<void> apply_to_configs(wire::AnyMessage& request);
  // Returns the denial of the heartbeat.  Existing topics count too, because the broker creates a deleted one again.
  Task<ApiErrorView> apply_to_topology(std::span<StreamsTopic* const> internal_topics);
  void check_growth(std::string_view topic, std::int64_t partitions, bool has_assignment);

  // Returns the first denial of a topic by the functions above, if any.
  ApiErrorView denial_of(std::string_view topic) const;

 private:
  const TopicPolicy* policy() const;
  Task<void> look_up_inherited(bool has_settings);
  template <class Request>
  Task<void> apply_to_resources(Request& request);
  void deny(std::string_view topic, MaybeTopicRefusal refusal);

  RequestContext& ctx_;
  AccessServices& services_;
  std::optional<InheritedValues> inherited_;        // Nothing if the look-up has failed.
  std::map<std::string_view, ConfigMap> existing_;  // The own settings of the topics that the request alters.
  std::map<std::string_view, ApiErrorView> denials_;
};

}  // namespace muir::server
