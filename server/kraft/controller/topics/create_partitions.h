#pragma once

#include "server/kraft/controller/state/decide_context.h"
#include "server/kraft/controller/state/decision.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/create_partitions_response.h"

namespace muir::server {

// CreatePartitions (API key 37): more partitions for topics that exist (KIP-195).  Versions 0-3.
Decision<wire::CreatePartitionsResponse> decide_create_partitions(const DecideContext& context,
                                                                  const wire::CreatePartitionsRequest& request);

// Adds the records that give a topic `count` partitions, by the same rules.  The topic may be a copy of a link.
ApiError add_partitions(const DecideContext& context, const TopicImage& topic, std::int32_t count,
                        RecordBatch& records);

}  // namespace muir::server
