#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/image/topic_name.h"
#include "server/request/request_mutations.h"
#include "server/request/services.h"
#include "wire/base/clock.h"
#include "wire/base/task.h"
#include "wire/base/task_group.h"

namespace muir::server {

// Creates topics that a client requests and that do not exist (auto.create.topics.enable).  The client does not wait:
// it gets an error for the unknown topic, and retries.
// Owner: the first shard.
class AutoTopicCreation {
 public:
  // Gets the outcome for a topic, or nullopt if the controller has not responded.
  using Report = std::function<void(std::string_view topic, std::optional<wire::ErrorCode>)>;

  // The arguments outlive this object.
  AutoTopicCreation(const BrokerConfig& config, ControllerChannel& controller, const Clock& clock)
      : config_(config), controller_(controller), clock_(clock) {}

  // Begins to create those of `topics` that are not being created already.  Their names have been validated.
  // `mutations` is the quota of the client that requests them, or nullopt if the broker itself needs them.
  // `report` may be empty.  It is not called for a topic that exists already.
  Task<void> begin(std::vector<StoredTopic> topics, std::optional<RequestMutations> mutations, Report report = {});

  Task<void> close() { return creating_tasks_.close(); }

 private:
  Task<void> create(std::vector<StoredTopic> topics, std::optional<RequestMutations> mutations, Report report);
  // Returns whether a failure of `topic` is to be logged.  Clients retry ten times a second.
  bool is_new_failure(std::string_view topic);

  const BrokerConfig& config_;
  ControllerChannel& controller_;
  const Clock& clock_;
  std::set<std::string> being_created_;
  std::set<std::string> logged_failures_;  // Since `logged_since_`.
  Instant logged_since_{};
  TaskGroup creating_tasks_;
};

}  // namespace muir::server
