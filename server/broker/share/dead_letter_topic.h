#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "server/coordinator/group/group_cluster.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/base/task.h"

namespace muir::server {

class ControllerChannel;
class Shard;

// Why dead letters were not written.
struct DeadLetterFailure {
  std::string why;  // For the operator.
  bool is_transient = false;
};

template <class T = void>
using DeadLetterResult = BasicResult<T, DeadLetterFailure>;

// The dead-letter topic of a share group, as the settings describe it at one moment.
struct DeadLetterTopic {
  StoredTopic name;
  MetadataImagePtr image;
  const TopicImage* existing = nullptr;  // In `image`.  Null: it may be created.
  bool copies_records = false;           // errors.deadletterqueue.copy.record.enable
  std::size_t batch_bytes_max = 0;       // max.message.bytes

  // Fails unless the name has the required prefix, and the topic has errors.deadletterqueue.group.enable or may be
  // created.  `tenant` owns the group, or is null.  The rules about names apply to those that the tenant sees.
  static DeadLetterResult<DeadLetterTopic> of(const GroupCluster& cluster, std::string_view group_id,
                                              const Tenant* tenant);
};

// Asks the controller for the topic, with the defaults of the cluster or of the tenant, and within the tenant's rules
// and limits.  Succeeds if it exists already.  The arguments outlive the task.
Task<DeadLetterResult<>> create_dead_letter_topic(const DeadLetterTopic& topic, const GroupCluster& cluster,
                                                  const Tenant* tenant, ControllerChannel& controller,
                                                  std::span<Shard* const> shards);

}  // namespace muir::server
