#pragma once

#include <string>

#include <fmt/format.h>

#include "server/metadata/image/partition_key.h"
#include "server/metadata/image/topic_name.h"

namespace muir::server {

struct TopicIdPartition {
  PartitionKey key;
  StoredTopic topic;

  // "topic-0", as its directory is called and log lines say it.
  std::string to_string() const { return fmt::format("{}-{}", topic.name, key.partition.value); }
};

}  // namespace muir::server
