#include "server/coordinator/host/group_kinds.h"

#include "server/coordinator/consumer_group/consumer_groups.h"
#include "server/coordinator/share_group/share_groups.h"
#include "server/coordinator/streams_group/streams_groups.h"
#include "wire/base/uuid.h"

namespace muir::server {

std::unique_ptr<GroupMachine> make_group_machine(const GroupSettings& settings, const GroupCluster& cluster) {
  auto machine = std::make_unique<GroupMachine>(settings, Uuid::random);
  machine->add_kind(std::make_unique<consumer::ConsumerGroups>(*machine, cluster, Uuid::random));
  machine->add_kind(std::make_unique<streams::StreamsGroups>(*machine, cluster));
  machine->add_kind(std::make_unique<ShareGroups>(*machine, cluster));
  return machine;
}

}  // namespace muir::server
