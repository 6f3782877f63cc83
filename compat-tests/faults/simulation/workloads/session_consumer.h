#pragma once

#include <array>
#include <cstdint>

#include "compat-tests/faults/simulation/checks/fetch_checker.h"
#include "compat-tests/faults/simulation/cluster/cluster.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::simulation {

inline constexpr std::array kSessionTopics{"watched-a", "watched-b"};

// A consumer with one fetch session at one broker, and a long wait.  It follows the metadata late, so that its session
// keeps partitions that have moved, are deleted or may not be read.  Owner: one thread.
class SessionConsumer {
 public:
  // `client` logs in as a user whom ACLs restrict.  From version 13 on the session uses topic ids.
  SessionConsumer(const Cluster& cluster, Node& broker, FetchHistory& history, ClusterClient client,
                  std::int16_t version);

  // Fetches once.  Returns false after an error.
  bool poll();

  ClusterClient& client() { return client_; }

 private:
  bool uses_topic_ids() const { return version_ >= 13; }
  void follow_metadata();
  wire::FetchRequest next_request() const;
  SessionResults consume(const wire::FetchResponse& response);

  const Cluster& cluster_;
  const Node& broker_;
  ClusterClient client_;
  const std::int16_t version_;
  const bool sends_epochs_ = version_ >= 9 && client_.random().percent(60);
  const bool reads_followers_ = version_ >= 11 && client_.random().percent(25);
  const Duration max_wait_ = client_.random().one_of({1s, 3s, 8s});
  FetchChecker checker_;
  SessionPositions wanted_;
  SessionPositions in_session_;  // As the broker knows them.
  std::int32_t session_id_ = 0;
  std::int32_t session_epoch_ = 0;
};

}  // namespace muir::simulation
