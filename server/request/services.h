#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "auth/acl/authorizer.h"
#include "server/config/broker_config.h"
#include "server/runtime/service_groups.h"
#include "server/runtime/shard.h"
#include "wire/base/clock.h"

namespace muir::server {

// Only types of this folder and of lower floors belong here.
class ApiTable;
class AuditLog;
class ClientQuotaManager;
class MetadataCache;
class Pool;
class TenantCache;
class TokenCredentials;

// The parts of a process that handlers of every listener call.  They outlive every connection; each says on which shard
// it may be used.
struct Services {
  const ApiTable& apis;
  const BrokerConfig& config;
  const std::string& cluster_id;
  const Clock& clock;
  const auth::Authorizer& authorizer;
  AuditLog& audit;
  const std::vector<Shard*>& shards;  // Data shards, by id.
  MetadataCache& metadata;
  ClientQuotaManager& quotas;
  TokenCredentials& token_credentials;
  Pool& pool;              // For work that would block a shard.
  Pool& request_pool;      // For the processing of large requests and responses, which never blocks.
  Pool& login_pool;        // For logins that wait for files, so that unauthenticated clients delay nothing else.
  ServiceGroups groups{};  // The parts that other folders declare, by type.
  TenantCache* tenants = nullptr;         // Null if no listener has tenants.
  const ApiTable* tenant_apis = nullptr;  // Replaces `apis` on the listeners that have tenants.

  std::atomic<std::int16_t> kraft_version{0};  // Finalized level; 1 once the log contains the voters (KIP-853).

  // Returns a group of services that the process has, such as BrokerServices in an API of a broker's listeners.
  template <class Group>
  Group& get() const {
    return groups.get<Group>();
  }

  // For code that runs in several kinds of process.
  template <class Group>
  bool has() const {
    return groups.has<Group>();
  }
};

}  // namespace muir::server
