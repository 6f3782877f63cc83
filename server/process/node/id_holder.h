#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "server/kraft/controller/controller.h"
#include "server/metadata/publishing/metadata_listener.h"

namespace muir::server {

// Follows which process is registered with the id of this controller.  It listens after the ControllerService.
// Owner: the ControllerServer; used on the controller's shard.
class IdHolder final : public MetadataListener {
 public:
  struct State {
    std::optional<Uuid> incarnation;  // Nothing if the id is not registered.
    std::int64_t age_ms = 0;          // How long the quorum has worked since that registration.
    std::optional<Uuid> predecessor;  // The process whose registration this one has replaced at its start.
    int own_registrations = 0;
  };

  // `controller` outlives this object.  A working quorum writes a record in each `idle_interval`, unless that is zero.
  IdHolder(const Controller& controller, NodeId id, const Uuid& own, std::chrono::milliseconds idle_interval)
      : controller_(controller), id_(id), own_(own), gap_ms_max_(2 * idle_interval.count()) {}

  Task<State> state() const { co_return state_; }

  void on_load_snapshot(const LoadedSnapshot& snapshot) override {
    note(snapshot.last_contained_timestamp_ms);
    state_.age_ms = snapshot.last_contained_timestamp_ms;  // This node was far behind.
  }
  void on_committed(const CommittedBatch& batch) override { note(batch.timestamp_ms); }
  void on_leader(Epoch) override {}
  void on_resigned(Epoch) override {}
  void on_withdrawn() override {}

 private:
  void note(std::int64_t timestamp_ms) {
    const auto* const known = controller_.committed_image().cluster.controller(id_);
    const auto incarnation = known == nullptr ? std::nullopt : std::optional(known->incarnation_id);
    const std::int64_t gap_ms = timestamp_ms - std::exchange(last_timestamp_ms_, timestamp_ms);
    state_.age_ms += gap_ms_max_ > 0 ? std::clamp<std::int64_t>(gap_ms, 0, gap_ms_max_) : gap_ms;
    if (incarnation != state_.incarnation) {
      if (incarnation == own_ && state_.own_registrations++ == 0) state_.predecessor = state_.incarnation;
      state_.incarnation = incarnation;
      state_.age_ms = 0;
    }
  }

  const Controller& controller_;
  const NodeId id_;
  const Uuid own_;
  const std::int64_t gap_ms_max_;
  State state_;
  std::int64_t last_timestamp_ms_ = 0;
};

}  // namespace muir::server
