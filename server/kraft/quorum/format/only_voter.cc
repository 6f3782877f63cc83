#include "server/kraft/quorum/format/only_voter.h"

#include <algorithm>
#include <limits>

#include "server/kraft/quorum/log/metadata_batch.h"
#include "server/kraft/quorum/log/stored_metadata.h"
#include "server/metadata/image/record_codec.h"
#include "storage/raft/quorum_state.h"
#include "wire/schema/producer_ids_record.h"

namespace muir::server {
namespace {

Epoch epoch_of_recovery(const MetadataLog& log) {
  const Epoch last = std::max(log.found_election().epoch, log.found_log().end().epoch);
  const std::int32_t epochs_left = std::numeric_limits<std::int32_t>::max() - last.value;
  return Epoch{last.value + std::min(storage::kEpochsSkippedByRecovery, epochs_left / 2)};
}

}  // namespace

// The new epoch separates the log from what the lost voters have written behind the same offset, in however many
// epochs.  It is persisted first: an interruption changes nothing but the epoch.
Task<Result<void>> make_only_voter(MetadataLog& log, storage::Voter voter, std::int64_t now_ms) {
  const std::int16_t kraft_version = log.found_voters().kraft_version();
  const Epoch epoch = epoch_of_recovery(log);
  const storage::VoterSet voters({std::move(voter)});
  storage::ElectionState election;
  election.epoch = epoch;
  const auto persisted = co_await log.persist(election, kraft_version, voters);
  if (!persisted) co_return persisted;
  // A record of the new epoch makes this log win every election.
  const storage::AppendEpochStart opening{epoch, voters.ids().front(), voters.ids(), voters.ids(), {}, {}};
  const std::vector<ControlRecord> records{kraft_version > 0 ? kraft_voters_record(voters)
                                                             : leader_change_record(opening)};
  auto batch = build_control_batch(log.end_offset(), epoch, now_ms, records);
  if (!batch) co_return batch.error();
  const auto appended = co_await log.append(*batch, epoch);
  if (!appended) co_return appended;
  co_return co_await log.sync();
}

// The time is the distance, so that a later recovery from the same backup continues at other ids.
Task<Result<void>> append_recovery_records(MetadataLog& log, std::int64_t now_ms) {
  constexpr std::int64_t kDistanceMin = std::int64_t{1} << 40;
  const auto stored = co_await read_stored_metadata(log, true);
  if (!stored) co_return stored.error();
  if (stored->unsupported || stored->image->features.level_of(kMetadataVersionFeature) == 0) co_return ok();
  wire::ProducerIdsRecord record;
  record.broker_id = kNoNode.value;
  record.next_producer_id = stored->image->next_producer_id + std::max(now_ms, kDistanceMin);
  std::vector<Result<OwnedBytes>> frames;
  frames.push_back(encode_record(record, 0));
  const RecordOptions options = stored->image->features.record_options();
  for (const auto& [id, broker] : stored->image->cluster.brokers()) {
    wire::RegisterBrokerRecord registration = broker->to_record(options);
    registration.end_points.clear();
    frames.push_back(encode_record(registration, register_broker_record_version(options.metadata_version)));
  }
  std::vector<ByteView> views;
  for (const auto& frame : frames) {
    if (!frame) co_return frame.error();
    views.emplace_back(*frame);
  }
  auto batch = build_batch(log.end_offset(), epoch_of_recovery(log), now_ms, views);
  if (!batch) co_return batch.error();
  const auto appended = co_await log.append(*batch, epoch_of_recovery(log));
  if (!appended) co_return appended;
  co_return co_await log.sync();
}

}  // namespace muir::server
