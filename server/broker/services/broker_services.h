#pragma once

#include <memory>

#include "server/broker/cluster/auto_topic_creation.h"
#include "server/broker/cluster/producer_ids.h"
#include "server/broker/share/share_services.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/replica/directories/log_manager.h"
#include "server/replica/fetching/fetcher.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/replica/replica_manager.h"
#include "server/runtime/service_groups.h"

namespace muir::server {

class KeyStatuses;
class Links;
class MetadataLease;
class Registries;
class Tiering;

// The parts of a broker that its handlers call.  They outlive every connection; each says on which shard it may be
// used.
struct BrokerServices {
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::broker;

  HostedReplicas& replicas;
  Fetcher& fetcher;
  GroupCoordinator& groups;
  TransactionCoordinator& transactions;
  ShareServices& shares;
  ProducerIds& producer_ids;          // Owner: the first shard.
  AutoTopicCreation& topic_creation;  // Owner: the first shard.
  LogManager& logs;                   // Owner: the first shard.
  ReplicaManager& replica_manager;    // Owner: the first shard.

  std::shared_ptr<KeyStatuses> key_statuses{};  // Any thread may use it.
  Tiering* tiering = nullptr;                   // Null without tiered storage.  Owner: the first shard.
  Links* links = nullptr;                       // Owner: the first shard.
  MetadataLease* lease = nullptr;               // Any shard may use it.
  Registries* registries = nullptr;             // The same.
};

}  // namespace muir::server
