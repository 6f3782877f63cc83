#pragma once

#include <string_view>

#include "server/config/config_error.h"

namespace muir::server {

// The operator's rules for the topics of a tenant, or of a whole cluster.  Immutable.
class TopicPolicy {
 public:
  // Keys are spelled as in the settings of a tenant, such as `topic.min.segment.ms`.
  static bool has_key(std::string_view /*key*/) { return false; }
  static ConfigResult<TopicPolicy> parse(const ConfigMap& /*keys*/) { return TopicPolicy{}; }
};

}  // namespace muir::server
