#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "server/proxy/access/access_services.h"
#include "server/proxy/access/cluster_memory.h"
#include "server/proxy/access/error_response.h"
#include "server/proxy/access/topic_rule_check.h"
#include "server/request/request_context.h"

namespace muir::server {

// Applies a tenant's defaults, rules and limits to the topics that one request creates or extends.  Without a tenant it
// does nothing.  Owner: the check of the request.
class NewTopics {
 public:
  NewTopics(RequestContext& ctx, AccessServices& services) : ctx_(ctx), services_(services), rules_(ctx, services) {}

  TopicRuleCheck& rules() { return rules_; }

  bool has_limits() const;
  // Returns whether the tenant has a limit, rule or default, so that the broker must not create topics by itself.
  bool has_policy() const;

  // Applies the tenant's defaults and rules.  With a limit, each topic also gets an explicit number of partitions.
  Task<void> add_defaults(wire::CreateTopicsRequest& request);

  // Reserves the topics that fit into the limits.  Of several with one name, the largest counts.
  Task<void> reserve(std::vector<WantedTopic> topics);

  // Returns the denial of a topic by a rule or by reserve(), if any.
  ApiErrorView denial_of(std::string_view topic) const;

  // Returns whether the topic existed when reserve() was called.
  bool has_existed(std::string_view topic) const { return existing_.contains(topic); }

  // Releases the reservation of a topic unless the broker may have carried it out.
  void settle(std::string_view topic, wire::ErrorCode error);
  void release_all();

 private:
  RequestContext& ctx_;
  AccessServices& services_;
  TopicRuleCheck rules_;
  PartitionCounts existing_;
  std::map<std::string_view, WantedTopic> reserved_;
  std::map<std::string_view, ApiErrorView> denials_;
};

// Returns the topics of a request with their numbers of partitions.
std::vector<WantedTopic> wanted_topics(const wire::CreateTopicsRequest& request);

}  // namespace muir::server
