#pragma once

#include "server/replica/partitions/queued_append.h"
#include "wire/base/uuid.h"

namespace muir::server {

// Adds an append of a leader that has ended to the metrics of this shard, if there are any.
void count_append(const Uuid& topic_id, const QueuedAppend& queued);

}  // namespace muir::server
