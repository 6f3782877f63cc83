#pragma once

#include "server/kraft/controller/state/log_ends.h"
#include "server/metadata/image/metadata_image.h"
#include "wire/base/task.h"

namespace muir::server {

struct SharedServer;

// Asks the brokers for the log end offsets of the replicas in `wanted`, for an unclean election.  It sends ListOffsets
// as the debugging replica, which followers of Apache Kafka serve too, to the inter-broker listener.  Ends after 3 s at
// the latest; a replica whose broker has not told its end keeps kNoOffset.  On the controller's shard.
Task<LogEnds> survey_log_ends(SharedServer& shared, MetadataImage image, LogEnds wanted);

}  // namespace muir::server
