#pragma once

#include <set>

#include "server/broker/registry/loaded_registry.h"
#include "server/registry/registry_api.h"
#include "server/transport/node_clients.h"

namespace muir::server {

struct BrokerServices;

// The steps that change a topic of schemas.  Owner: the Registries, on the first shard.
class RegistryWriter {
 public:
  RegistryWriter(const Services& services, const NodeDialer& dialer) : services_(services), coordinators_(dialer) {}

  // Returns when this broker knows the topic.
  Task<RegistryResult<>> create_topic(std::string topic);

  // Decides and commits a call as the topic's leader.  One call at a time for each registry.  It appends only if the
  // log ends where its view does, so no two leaders give out one id.  After `no_leader`, nothing was appended.
  Task<RegistryResult<RegistryReply>> commit(LoadedRegistry& registry, const RegistryCall& wanted, Instant deadline);

  void close() { coordinators_.close(); }

 private:
  BrokerServices& broker() const;
  RegistryResult<> check_topic(const LoadedRegistry& registry, const RegistryReading& reading,
                               const RegistryDecision& decision) const;
  Task<RegistryResult<>> check_other_writers(std::string group);
  Task<RegistryResult<>> wait_for_rate(const Tenant& tenant, std::size_t bytes, Instant deadline);
  Task<void> protect(std::string topic);

  const Services& services_;
  NodeClients coordinators_;
  std::set<std::string> being_protected_;
};

}  // namespace muir::server
