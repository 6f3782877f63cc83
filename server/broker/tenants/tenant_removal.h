#pragma once

#include <string>

#include "server/broker/services/broker_services.h"
#include "server/broker/tenants/tenant_records.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/services.h"
#include "wire/base/task.h"

// The steps that remove what a deleted tenant has outside of its own records.  Each may be repeated, and may leave
// something for the next call.  They run on the first shard.
namespace muir::server {

// Asks the controller to delete the topics with this prefix, and the settings of such groups.
Task<void> remove_from_metadata(ControllerChannel& controller, MetadataImagePtr image, std::string prefix);

// Returns whether the next sweep_coordinators() sees all state, and the deletions of the last one are committed.
Task<bool> are_coordinators_settled(BrokerServices& broker);

// Deletes the groups and transactional ids with this prefix that this broker coordinates.  Returns whether there were
// none.  An open transaction is aborted first; a group is deleted when the sessions of its members have expired.
Task<bool> sweep_coordinators(BrokerServices& broker, MetadataImagePtr image, std::string prefix);

// Syncs the logs of the coordinators that `self` leads.  Returns whether all succeeded.  Without that, a power cut
// would give the groups and transactional ids of a deleted tenant to the next one of its name.
Task<bool> sync_coordinators(HostedReplicas& replicas, MetadataImagePtr image, NodeId self);

// Removes the deleted and the stray partition directories with this prefix, without waiting for file.delete.delay.ms.
// Sets `directories_left` and `offline_dirs` of `figures`.
Task<void> sweep_log_dirs(LogManager& logs, Pool& pool, std::string prefix, UsageFigures& figures);

}  // namespace muir::server
