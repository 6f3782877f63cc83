#pragma once

#include <string_view>

#include "server/broker/tenants/tenant_records.h"
#include "server/config/broker_config.h"
#include "server/kraft/controller/controller_service.h"

namespace muir::server {

struct AccessDecision {
  TenantRecords records;
  KeptTexts texts;  // The response has views of them.
};

// Decides a request about ACLs, SCRAM users or quotas by a controller that knows only `access`, so that a tenant gets
// the checks and messages of a real cluster.  Takes time in proportion to `access`: not on a shard.
Result<AccessDecision> decide_access(std::string_view tenant, const MetadataImage& access, const BrokerConfig& config,
                                     const DecisionToMake& decision, const ControllerRequest& surroundings);

}  // namespace muir::server
