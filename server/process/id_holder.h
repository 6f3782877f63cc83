#pragma once

#include <cstdint>
#include <optional>

#include "server/kraft/controller/controller.h"
#include "server/metadata/metadata_listener.h"

namespace muir::server {

// Follows which process is registered with the id of this controller.  It listens after the ControllerService.
// Owner: the ControllerServer; used on the controller's shard.
class IdHolder final : public MetadataListener {
 public:
  struct State {
    std::optional<Uuid> incarnation;  // Nothing if the id is not registered.
    std::int64_t age_ms = 0;          // Of that registration, by the timestamps of the metadata log.
    std::optional<Uuid> predecessor;  // The process whose registration this one has replaced at its start.
    int own_registrations = 0;
  };

  // `controller` outlives this object.
  IdHolder(const Controller& controller, NodeId id, const Uuid& own) : controller_(controller), id_(id), own_(own) {}

  Task<State> state() const { co_return state_; }

  void on_load_snapshot(const LoadedSnapshot& snapshot) override {
    note(snapshot.last_contained_timestamp_ms);
    since_ms_ = 0;  // This node was far behind.
  }
  void on_committed(const CommittedBatch& batch) override { note(batch.timestamp_ms); }
  void on_leader(Epoch) override {}
  void on_resigned(Epoch) override {}
  void on_withdrawn() override {}

 private:
  void note(std::int64_t timestamp_ms) {
    const auto* const known = controller_.committed_image().cluster.controller(id_);
    const auto incarnation = known == nullptr ? std::nullopt : std::optional(known->incarnation_id);
    if (incarnation != state_.incarnation) {
      if (incarnation == own_ && state_.own_registrations++ == 0) state_.predecessor = state_.incarnation;
      state_.incarnation = incarnation;
      since_ms_ = timestamp_ms;
    }
    state_.age_ms = timestamp_ms - since_ms_;
  }

  const Controller& controller_;
  const NodeId id_;
  const Uuid own_;
  State state_;
  std::int64_t since_ms_ = 0;
};

}  // namespace muir::server
