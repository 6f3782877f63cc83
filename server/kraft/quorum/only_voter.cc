#include "server/kraft/quorum/only_voter.h"

#include <algorithm>
#include <limits>

#include "server/kraft/quorum/metadata_batch.h"
#include "storage/raft/quorum_state.h"

namespace muir::server {

// The new epoch separates the log from what the lost voters have written behind the same offset, in however many
// epochs.  It is persisted first: an interruption changes nothing but the epoch.
Task<Result<void>> make_only_voter(MetadataLog& log, storage::Voter voter, std::int64_t now_ms) {
  const std::int16_t kraft_version = log.found_voters().kraft_version();
  const Epoch last = std::max(log.found_election().epoch, log.found_log().end().epoch);
  const std::int32_t epochs_left = std::numeric_limits<std::int32_t>::max() - last.value;
  const Epoch epoch{last.value + std::min(storage::kEpochsSkippedByRecovery, epochs_left / 2)};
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

}  // namespace muir::server
