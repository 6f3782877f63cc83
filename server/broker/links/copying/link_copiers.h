#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "storage/log/files/append_queue.h"
#include "wire/base/task_group.h"

namespace muir::server {

class CopyRate;
class ShardCopiers;
struct CopyUpdate;

// Copies the partitions of links that this broker leads, each on its own shard (docs/internals/link-copying.md).
// Owner: the broker.  All functions run on the first shard.
class LinkCopiers final : public MetadataSubscriber {
 public:
  explicit LinkCopiers(LinkContext& context);
  ~LinkCopiers();

  // Never waits for a source or a disk.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  void start();
  void stop();
  Task<void> close();

  // Serves the verb `survey` (copy_survey.h).
  Task<LinkReply> survey(LinkCall link_call);

 private:
  struct KnownCopy {
    TopicCopy mark;
    std::set<NodeId> leaders;
  };

  Task<void> update(const MetadataChanges* changes);
  std::set<Uuid> topics_to_plan(const MetadataImage& image, const MetadataChanges* changes) const;
  void plan_topic(const MetadataImage& image, const Uuid& id, CopyUpdate& planned);
  void plan_links(const MetadataImage& image, CopyUpdate& planned);
  Task<void> close_shards();

  LinkContext& context_;
  MetadataImagePtr image_;
  std::vector<std::unique_ptr<ShardCopiers>> shards_;  // By shard id.  Empty before start().
  std::map<Uuid, KnownCopy> copies_;
  std::map<std::string, std::shared_ptr<CopyRate>> rates_;
  storage::AppendQueue updates_;
  TaskGroup tasks_;
  bool is_stopped_ = false;
};

}  // namespace muir::server
