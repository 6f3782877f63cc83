#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/records.h"
#include "compat-tests/faults/simulation/cluster/node.h"
#include "compat-tests/faults/simulation/system/socket.h"
#include "server/metadata/image/metadata_image.h"
#include "wire/codec/error_code.h"

namespace muir::simulation {

// The time that the network, the scheduler and a healthy disk may add to a request.
inline constexpr Duration kFetchDelayMax = 500ms;

// A partition as a fetch session names it.
struct SessionKey {
  std::string topic;
  Uuid topic_id;  // Zero in a session that uses names.
  std::int32_t index = 0;

  auto operator<=>(const SessionKey&) const = default;
};

struct SessionPosition {
  std::int64_t offset = 0;
  std::int32_t leader_epoch = -1;  // With -1 the broker does not compare it.

  bool operator==(const SessionPosition&) const = default;
};

using SessionPositions = std::map<SessionKey, SessionPosition>;

// What a response says about one partition.  The value of each record is the id of its topic.
struct SessionResult {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  std::vector<Record> records;
};

using SessionResults = std::map<SessionKey, SessionResult>;

// What the producer and all checkers of a seed share.
struct FetchHistory {
  std::map<std::string, Offset> topic_ids;  // An offset of the metadata log at which each id existed.
  std::map<std::string, int> cases;         // How often a rule has applied to each case.
};

// Returns whether the image has an ACL for this topic.  The only ones allow the consumers to read.
bool has_read_acl(const server::MetadataImage& image, const std::string& topic);

// Compares the fetches of one consumer with the state of its broker: when they return, and with which verdicts.
// docs/internals/simulation.md lists the rules.  It changes nothing in the broker.  Owner: the consumer.
class FetchChecker {
 public:
  // Starts a thread in the calling process, which must end before this object.
  FetchChecker(Node& broker, FetchHistory& history, bool needs_leader, Duration max_wait);

  // Called before each request, with all partitions of the session.  The first request of a connection is not checked.
  void begin(const Connection& connection, const SessionPositions& positions);
  // Called after each request.  `results` is empty if the whole request has failed.
  void end(const std::optional<SessionResults>& results);

 private:
  enum class News : std::uint8_t { none, records, leader, deletion };

  // The state of one partition at the broker.
  struct State {
    Uuid topic_id;  // Zero if the image has no topic of this name.
    std::uint64_t acl_version = 0;
    bool may_read = false;
    News news = News::none;
    std::int32_t partition_epoch = -1;
  };

  struct Entry {
    SessionPosition position;
    State at_begin;
    bool is_admitted = false;  // The broker has certainly admitted it, so that its news has to end the wait.
    Time news_since = kNever;
    bool was_denied = false;  // In the previous response.
  };

  bool can_inspect_broker() const;
  bool is_broker_hindered() const;
  bool is_timed() const;
  State inspect(const SessionKey& key, const SessionPosition& position, const server::MetadataImage& image) const;
  State inspect_latest(const SessionKey& key, const Entry& entry) const;
  void check_wait();
  void check_topic_ids(const SessionKey& key, const Entry& entry, const SessionResult& result);
  void check_verdict(const SessionKey& key, const Entry& entry, const SessionResult& result);
  void count_news(const SessionKey& key, const Entry& entry);
  [[noreturn]] void fail(std::string_view rule, const SessionKey& key, std::string_view details) const;

  Node& broker_;
  FetchHistory& history_;
  const bool needs_leader_;
  const Duration max_wait_;
  Time last_hindered_ = -1h;
  std::map<SessionKey, Entry> entries_;

  // The request in progress.
  std::shared_ptr<Socket> socket_;  // Null if there is none, or it is not checked.
  Time began_{};
  Offset published_offset_ = kNoOffset;  // All shards of the broker had this metadata before the request.
  bool has_arrived_ = false;
};

}  // namespace muir::simulation
