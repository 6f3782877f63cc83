#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <optional>
#include <string>

#include "server/cli/records/json_record.h"
#include "server/cli/records/transfer_options.h"
#include "server/client/records/group_member.h"
#include "server/client/records/topic_reader.h"

namespace muir::server {

// The topics that `muir consume` reads, alone or as a member of a group.
class ConsumedTopics {
 public:
  // Returns whether it wants more records.
  using Consumer = std::function<bool(const RecordOrigin& origin, const wire::RecordView& record)>;

  struct Plan {
    TopicReader::Options reader;
    OffsetChoice start;  // In a group: for partitions without a committed offset.
    std::string group;
    bool overrides_committed = false;  // `start` applies to all partitions of the group's first assignment.
  };

  // `options` outlives this object.
  ConsumedTopics(const TransferOptions& options, Plan plan) : options_(options), plan_(std::move(plan)) {}

  // Finds the topics.  `target` outlives this object.
  ClientResult<> open(const ClusterTarget& target);

  // Commits the records of earlier calls when that is due, and fetches once for each topic.  Returns whether there is
  // more to read.  Fails if only partitions remain that have failed for too long.
  ClientResult<bool> poll(const Consumer& consume);

  std::int64_t offsets_left() const;

  // Prints a notice for each topic whose reading has ended before an open transaction.
  void warn_of_open_transactions() const;

  // Commits the offsets, and leaves the group.
  ClientResult<> close();

  // Leaves the group without a commit.
  void leave() {
    if (member_) member_->leave();
  }

 private:
  struct Topic {
    Topic(TopicClient opened, TopicReader::Options options)
        : client(std::move(opened)), reader(client, std::move(options)) {}

    TopicClient client;
    TopicReader reader;
  };

  ClientResult<> add_topic(const std::shared_ptr<BrokerLinks>& links, const std::string& name);
  ClientResult<> follow_group();
  ClientResult<> take_assignment(Topic& topic, const std::vector<std::int32_t>& partitions);
  ClientResult<> check_problems();
  GroupMember::OffsetsByTopic positions() const;

  const TransferOptions& options_;
  Plan plan_;
  std::list<Topic> topics_;
  std::optional<GroupMember> member_;
  Instant last_commit_;
  Instant last_healthy_;  // When an unfinished partition last had no problem.
  bool is_idle_ = false;  // The last poll() moved no position.
};

}  // namespace muir::server
