#pragma once

#include <string>
#include <vector>

#include "server/broker/links/mirror/source_settings.h"
#include "server/config/broker_config.h"
#include "server/config/topic_policy.h"
#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {

struct CopySettings {
  ConfigMap settings;
  std::vector<std::string> dropped;  // The keys that the topic sets at the source, and that cannot be used here.
  std::string problem;               // If it is not empty, the settings must not be used.
};

// Decides the settings and the number of replicas of copies.  Pure.
class CopyRules {
 public:
  // `tenant` is null if no tenant's rules apply.  Both outlive this object.
  CopyRules(const BrokerConfig& broker, const TenantSettings* tenant);

  // The copy also gets the values that the topic inherits at the source, where those here would lose or reject records.
  CopySettings settings_for(const SourceSettings& source, std::int32_t replicas) const;

  std::int32_t replicas_for(std::int32_t at_source, std::int32_t brokers) const;

  // Returns why a topic may not have this many partitions or replicas, or an empty text.
  std::string check_count(std::string_view key, std::int64_t count) const;

 private:
  std::string check(std::string_view key, std::string_view value) const;
  void add_inherited(const SourceSettings& source, ConfigMap& settings) const;

  const BrokerConfig& broker_;
  const TenantSettings* const tenant_;
  std::vector<TopicPolicy> policies_;
  ConfigMap stored_;     // Every new topic gets these: the tenant's defaults, and the values that rules demand.
  ConfigMap effective_;  // All values of such a topic.
};

}  // namespace muir::server
