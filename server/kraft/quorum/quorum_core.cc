#include "server/kraft/quorum/quorum_core.h"

#include "storage/log/files/errc.h"

namespace muir::server {

void QuorumCore::enqueue(storage::Actions more) {
  actions.insert(actions.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
}

Task<Result<void>> QuorumCore::sync() {
  const Offset end = log->end_offset();
  const auto synced = co_await log->sync();
  if (!synced) co_return synced.error();
  enqueue(state.synced(end));
  co_return ok();
}

// A sync that finds no room before it begins has lost nothing: the next one is for these batches too, and an active
// controller appends twice a second.
Task<Result<void>> QuorumCore::sync_if_there_is_room() {
  const auto synced = co_await sync();
  if (synced || synced.error() != storage::Errc::disk_full) co_return synced;
  note_room(false);
  co_return ok();
}

void QuorumCore::note_room(bool has_room) {
  constexpr std::chrono::seconds kRoomPause{10};  // From the last rejection until room is reported again.
  if (!has_room) no_room_at = clock.now();
  const bool is_news = has_room ? has_no_room && no_room_at + kRoomPause <= clock.now() : !has_no_room;
  if (!is_news) return;
  has_no_room = !has_room;
  hooks.room_changed(has_room);
}

// A voter set counts as soon as it is in the log (KIP-853).
Result<void> QuorumCore::learn_voters(const ReadBatch& batch) {
  for (std::size_t i = 0; i < batch.controls.size(); ++i) {
    const auto& control = batch.controls[i];
    const Offset at = batch.control_offsets[i];
    if (control.type == ControlType::kraft_version) {
      const auto version = read_kraft_version(control.value);
      if (!version) return version.error();
      state.kraft_version_appended(at, *version);
    } else if (control.type == ControlType::kraft_voters) {
      auto voters = read_kraft_voters(control.value);
      if (!voters) return voters.error();
      enqueue(state.voters_appended(at, std::move(*voters)));
    }
  }
  return ok();
}

std::optional<NodeId> QuorumCore::leader_id() const {
  const auto leader = state.leader_id();
  const bool has_resigned = leader == params.quorum.local.id && !state.is_leader();
  return has_resigned ? std::nullopt : leader;
}

}  // namespace muir::server
