#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "auth/acl/authorizer.h"
#include "server/config/broker_config.h"
#include "server/runtime/shard.h"
#include "wire/base/check.h"
#include "wire/base/clock.h"

namespace muir::server {

class ActiveController;
class ApiTable;
class AuditLog;
class AutoTopicCreation;
class ClientQuotaManager;
class ClientTelemetry;
class ControllerChannel;
class CurrentTls;
class Fetcher;
class GroupCoordinator;
class HostedReplicas;
class LogManager;
class MetadataCache;
class MetadataPublisher;
class MetadataQuorum;
class Pool;
class ProducerIds;
class ReplicaManager;
class TenantCache;
class TenantStore;
class TokenCredentials;
class TransactionCoordinator;
struct ProxyServices;
struct ShareServices;

// The parts of a broker that its handlers call.  They outlive every connection; each says on which shard it may be
// used.
struct BrokerServices {
  HostedReplicas& replicas;
  Fetcher& fetcher;
  GroupCoordinator& groups;
  TransactionCoordinator& transactions;
  ShareServices& shares;
  ProducerIds& producer_ids;            // Owner: the first shard.
  AutoTopicCreation& topic_creation;    // Owner: the first shard.
  LogManager& logs;                     // Owner: the first shard.
  ReplicaManager& replica_manager;      // Owner: the first shard.
  TenantStore* tenant_store = nullptr;  // Owner: the first shard.  Null if no listener has tenants.
};

// The parts that brokers and controllers have, and a proxy has not.  They outlive every connection.
struct NodeServices {
  MetadataPublisher& publisher;
  ControllerChannel& controller;
  Shard& controller_shard;
  MetadataQuorum& quorum;  // Owner: the controller's shard.
  const ActiveController& active_controller;
};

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
  CurrentTls& tls;
  Pool& pool;          // For work that would block a shard.
  Pool& request_pool;  // For the processing of large requests and responses, which never blocks.
  Pool& login_pool;    // For logins that wait for files, so that unauthenticated clients delay nothing else.
  NodeServices* node_or_null = nullptr;      // Null in a proxy.
  BrokerServices* broker_or_null = nullptr;  // Null unless the process is a broker.
  ProxyServices* proxy_or_null = nullptr;    // Null unless the process is a proxy.
  TenantCache* tenants = nullptr;            // Null if no listener has tenants.
  const ApiTable* tenant_apis = nullptr;     // Replaces `apis` on the listeners that have tenants.
  ClientTelemetry* telemetry = nullptr;      // Null unless clients may push their metrics.

  std::atomic<std::int16_t> kraft_version{0};  // Finalized level; 1 once the log contains the voters (KIP-853).

  // For APIs that a proxy does not serve itself.
  NodeServices& node() const {
    CHECK(node_or_null != nullptr);
    return *node_or_null;
  }

  // For APIs that only a broker's listeners serve.
  BrokerServices& broker() const {
    CHECK(broker_or_null != nullptr);
    return *broker_or_null;
  }
};

}  // namespace muir::server
