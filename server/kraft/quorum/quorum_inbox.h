#pragma once

#include <deque>
#include <functional>
#include <list>
#include <optional>
#include <variant>

#include "storage/raft/log_position.h"
#include "storage/raft/messages.h"
#include "wire/base/bytes.h"
#include "wire/base/clock.h"
#include "wire/base/task.h"

namespace muir::server {

// What other replicas have sent, until MetadataQuorum handles it, and their fetches that wait for new records.
// Owner: the MetadataQuorum.
class QuorumInbox {
 public:
  using Reply = Completion<storage::QuorumResponse>;

  struct Request {
    storage::QuorumRequest request;
    Reply* reply;
  };
  struct Response {
    storage::Answered request;
    storage::QuorumResponse response;
    OwnedBytes records;  // Of a fetch.
  };
  struct Failure {
    NodeId to;
  };
  struct ProcessEnd {
    NodeId replica;
  };
  struct Snapshot {
    storage::OffsetAndEpoch id;
    std::optional<OwnedBytes> bytes;  // Absent: it could not be fetched.
  };
  using Message = std::variant<Request, Response, Failure, ProcessEnd, Snapshot>;

  // The state that a waiting fetch compares with: something to send exists as soon as it changes.
  struct Progress {
    Offset end_offset;
    Offset high_watermark;
    Epoch epoch;
    bool is_leader = false;
    bool operator==(const Progress&) const = default;
  };

  void add(Message message) { messages_.push_back(std::move(message)); }
  bool is_empty() const { return messages_.empty(); }
  Message take();

  // Waits until wake_fetches() is called with other progress, or `deadline` has passed.
  Task<void> wait_for_news(Instant deadline);
  void wake_fetches(const Progress& progress, Instant now);
  std::optional<Instant> next_deadline() const;

  // Refuses everything that waits, and all that comes later: the replica has ended.
  void close();
  bool is_closed() const { return is_closed_; }

  // The response of a replica that cannot serve `request`.
  static storage::QuorumResponse refusal_of(const storage::QuorumRequest& request);

 private:
  struct Waiting {
    Instant deadline;
    Completion<bool> woken;
  };

  std::deque<Message> messages_;
  std::list<Waiting*> waiting_;
  Progress progress_;
  bool is_closed_ = false;
};

}  // namespace muir::server
