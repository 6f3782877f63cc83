#pragma once

#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/errors/api_error.h"
#include "server/metadata/image/config_resource.h"
#include "server/proxy/access/access_services.h"
#include "server/proxy/access/cluster_memory.h"
#include "server/request/request_context.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/topic_rules.h"
#include "wire/schema/streams_group_heartbeat_request.h"

namespace muir::server {

// Gives a TopicAdmission the facts of the upstream cluster, and reserves what one request adds within the tenant's
// limits. Without a tenant it admits everything.  Owner: the check of the request.
class UpstreamAdmission {
 public:
  using StreamsTopic = wire::StreamsGroupHeartbeatRequest::TopicInfo;

  UpstreamAdmission(RequestContext& ctx, AccessServices& services) : ctx_(ctx), services_(services) {}

  // Returns whether the tenant has a limit, rule or default, so that the broker must not create topics by itself.
  bool has_policy() const;

  // Admits CreateTopics, CreatePartitions or either AlterConfigs request, to which it may add settings.
  Task<void> admit(wire::AnyMessage& request);
  // Returns the denial of the heartbeat.  Existing topics count too, because the broker creates a deleted one again.
  Task<ApiErrorView> admit_topology(std::span<StreamsTopic* const> internal_topics);
  void admit_growth(std::string_view topic, std::int64_t partitions, bool has_assignment);
  // Reserves the topics that fit into the limits.  Of several with one name, the largest counts.
  Task<void> reserve(std::vector<WantedTopic> topics);

  // Returns the first denial by the functions above, if any.
  ApiErrorView denial_of(std::string_view name, ConfigResourceType type = ConfigResourceType::TOPIC) const;

  // Releases the reservation of a topic unless the broker may have carried it out.
  void settle(std::string_view topic, wire::ErrorCode error);
  void release_all();

 private:
  Task<void> look_up_inherited(bool is_needed);
  Task<void> admit_topics(wire::CreateTopicsRequest& request);
  template <class Request>
  Task<void> admit_settings(Request& request);
  void deny(std::string_view name, MaybeTopicRefusal refusal, ConfigResourceType type = ConfigResourceType::TOPIC);

  RequestContext& ctx_;
  AccessServices& services_;
  const TenantSettings* const settings_ = ctx_.session().tenant ? &ctx_.session().tenant->settings() : nullptr;
  InheritedValues inherited_;
  MaybeTopicRefusal failure_;                       // It is set if the rules need `inherited_`, which is unknown.
  std::map<std::string_view, ConfigMap> existing_;  // The own settings of the topics that the request alters.
  std::map<std::string_view, WantedTopic> reserved_;
  std::map<std::pair<std::string_view, ConfigResourceType>, ApiErrorView> denials_;
};

}  // namespace muir::server
