#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/import/import_messages.h"

namespace muir::server {

// Returns the partition of an internal topic that coordinates `key`.
std::int32_t coordinator_partition_in(const TopicImage& topic, std::string_view key);

// Collects work for partitions, and sends it to their leaders: to all at once, and to each in calls of about 1 MiB.
// Owner: one step of a StateImport.
class ImportCalls {
 public:
  struct Outcome {
    NodeId leader;
    ImportReply reply;
  };
  using Outcomes = std::vector<Outcome>;

  // `context` and `link` outlive this object.  Each call is `common` with some parts.
  ImportCalls(LinkContext& context, const LinkRecord& link, std::string_view verb, ImportCall common = {});

  // Adds an empty part for each partition.  `topic` may be null.
  void add_all(const TopicImage* topic);
  void add(const Uuid& topic_id, std::int32_t partition, ImportEntry entry);
  void add(const Uuid& topic_id, std::int32_t partition, const ImportMarker& marker);

  // Called once.  Skips deleted topics.
  Task<LinkResult<Outcomes>> send();

 private:
  struct SizedPart {
    ImportPart part;
    std::size_t bytes = 0;
  };

  ImportPart& part_with_room(const Uuid& topic_id, std::int32_t partition, std::size_t bytes);
  Task<void> send_to(NodeId leader, std::vector<SizedPart>& parts);

  LinkContext& context_;
  const LinkRecord& link_;
  const std::string_view verb_;
  ImportCall common_;
  std::map<std::pair<Uuid, std::int32_t>, std::vector<SizedPart>> parts_;
  LinkResult<Outcomes> result_;
};

}  // namespace muir::server
