#include "server/kraft/quorum/metadata_replay.h"

#include <utility>

namespace muir::server {

void MetadataReplay::add_listener(MetadataListener& listener) {
  listeners_.push_back({&listener, std::nullopt, std::nullopt});
  listeners_are_behind_ = true;
  core_.hooks.wake();
}

Task<Result<void>> MetadataReplay::bring_listeners_up_to_date() {
  if (!listeners_are_behind_) co_return ok();
  listeners_are_behind_ = false;
  // By index: a listener may be added meanwhile, and a deque's elements stay where they are.
  for (std::size_t i = 0; i < listeners_.size(); ++i) {
    const auto told = co_await bring_up_to_date(listeners_[i]);
    if (!told) co_return told.error();
  }
  co_return ok();
}

Task<Result<void>> MetadataReplay::bring_up_to_date(Listening& listening) {
  const auto snapshot = core_.log->latest_snapshot();
  const bool needs_snapshot = !listening.next || *listening.next < core_.log->start_offset();
  if (needs_snapshot && Offset{0} < core_.high_watermark) {
    const bool has_snapshot = snapshot && *snapshot != storage::kBootstrapSnapshotId;
    if (has_snapshot) {
      const auto loaded = co_await load_snapshot(listening, *snapshot);
      if (!loaded) co_return loaded.error();
    } else {
      listening.next = Offset{0};
    }
  }
  while (listening.next && *listening.next < core_.high_watermark) {
    // Read back rather than remembered: what is applied is what a restart would find.
    const auto bytes = co_await core_.log->read(*listening.next, core_.high_watermark);
    if (!bytes) co_return bytes.error();
    for (ByteView rest = *bytes; !rest.empty();) {
      const auto batch = read_batch(rest);
      if (!batch) co_return batch.error();
      if (const auto checked = core_.hooks.check_records(batch->records); !checked) co_return checked.error();
      deliver(listening, *batch);
      rest = rest.subspan(batch->size_bytes);
    }
    if (bytes->empty()) break;  // A batch that reaches over the high watermark: its turn comes.
  }

  const bool has_seen_all =
      listening.next && core_.epoch_start <= *listening.next && core_.epoch_start < core_.high_watermark;
  if (core_.leader_epoch && listening.told_leads != core_.leader_epoch && has_seen_all) {
    listening.told_leads = core_.leader_epoch;
    listening.listener->on_leader(*core_.leader_epoch);
  }
  co_return ok();
}

void MetadataReplay::deliver(Listening& listening, const ReadBatch& batch) {
  listening.next = batch.end_offset;
  listening.listener->on_committed({.base_offset = batch.base_offset,
                                    .end_offset = batch.end_offset,
                                    .epoch = batch.epoch,
                                    .timestamp_ms = batch.timestamp_ms,
                                    .size_bytes = batch.size_bytes,
                                    .records = batch.records});
}

Task<Result<void>> MetadataReplay::load_snapshot(Listening& listening, storage::OffsetAndEpoch id) {
  const auto snapshot = co_await core_.log->read_snapshot(id);
  if (!snapshot) co_return snapshot.error();
  const std::vector<ByteView> records(snapshot->records.begin(), snapshot->records.end());
  if (const auto checked = core_.hooks.check_records(records); !checked) co_return checked.error();
  listening.next = id.offset;
  listening.listener->on_load_snapshot({id, snapshot->last_contained_timestamp_ms, records});
  co_return ok();
}

void MetadataReplay::tell_withdrawal() {
  for (Listening& listening : listeners_)
    if (listening.told_leads) listening.listener->on_withdrawn();
}

void MetadataReplay::tell_resignation(Epoch led) {
  for (Listening& listening : listeners_)
    if (std::exchange(listening.told_leads, std::nullopt)) listening.listener->on_resigned(led);
}

}  // namespace muir::server
