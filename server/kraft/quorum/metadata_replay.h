#pragma once

#include "server/kraft/quorum/quorum_core.h"
#include "server/metadata/publishing/metadata_listener.h"

namespace muir::server {

// Gives the committed records of the metadata log to listeners, and tells them when this node leads.
// Owner: the MetadataQuorum.
class MetadataReplay {
 public:
  explicit MetadataReplay(QuorumCore& core) : core_(core) {}

  // The listener gets everything from the newest snapshot on.  May be called while the quorum runs.
  void add_listener(MetadataListener& listener);

  bool is_behind() const { return listeners_are_behind_; }
  void note_commit() { listeners_are_behind_ = true; }
  Task<Result<void>> bring_listeners_up_to_date();
  void tell_withdrawal();
  void tell_resignation(Epoch led);

 private:
  struct Listening {
    MetadataListener* listener;
    std::optional<Offset> next;       // None: has heard nothing yet.
    std::optional<Epoch> told_leads;  // on_leader() was called for it.
  };

  Task<Result<void>> bring_up_to_date(Listening& listening);
  Task<Result<void>> load_snapshot(Listening& listening, storage::OffsetAndEpoch id);
  void deliver(Listening& listening, const ReadBatch& batch);

  QuorumCore& core_;
  std::deque<Listening> listeners_;
  bool listeners_are_behind_ = false;
};

}  // namespace muir::server
