#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/broker/links/copying/link_copier.h"

namespace muir::server {

class HostedReplicas;

// A change of the metadata as the copiers need it.  All shards read the same object.
struct CopyUpdate {
  struct Link {
    LinkRecord record;
    std::shared_ptr<CopyRate> rate;
  };
  struct Topic {
    TopicCopy mark;
    LinkCopier::Epochs led;  // Empty if it is no copy of this link any more.
  };

  std::map<std::string, Link> links;  // All that have copies.
  std::vector<Topic> topics;          // Only those that have changed.
};

// The copiers of all links on one shard.
// Owner: LinkCopiers.  Its functions run on that shard.
class ShardCopiers {
 public:
  ShardCopiers(const LinkCopier::Broker& broker, HostedReplicas& replicas, std::size_t shard_index)
      : broker_(broker), replicas_(replicas), shard_index_(shard_index) {}

  Task<void> apply(const CopyUpdate& update);
  // Adds the partitions that are led here to `found`.
  Task<void> survey(const MetadataImage& image, const std::string& link, const SurveyOptions& options,
                    CopySurvey& found);
  Task<void> close();

 private:
  const LinkCopier::Broker broker_;
  HostedReplicas& replicas_;
  const std::size_t shard_index_;
  CopyMemory memory_;
  std::map<std::string, std::shared_ptr<LinkCopier>> copiers_;
  TaskGroup tasks_;
};

}  // namespace muir::server
