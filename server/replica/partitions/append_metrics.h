#pragma once

#include "server/replica/partitions/queued_append.h"
#include "wire/base/uuid.h"

namespace muir::server {

// Adds an append of a leader that has ended to the metrics of this shard, if there are any.
void count_append(const Uuid& topic_id, const QueuedAppend& queued);

// Kafka counts no failed request for these errors, and does not return the log start offset with them.
bool is_expected_append_error(const Error& error);

}  // namespace muir::server
