#include "storage/tiering/remote_expiry.h"

#include <algorithm>

namespace muir::storage {
namespace {

// Calls `visit(segment, end, bytes)` for the pieces that make up the log below `limit`, in order, until it returns
// false.  The bytes of a partial piece are estimated from its share of the offsets.
template <class Visit>
void walk_pieces(const RemoteSegments& segments, const LogHistory& history, Offset limit, const Visit& visit) {
  Offset reached = history.log_start;
  for (const RemoteSegment& segment : segments.reaching(reached)) {
    const auto end = history.common_end(segment);
    if (!end || *end <= reached || limit < *end) continue;
    if (reached < segment.start_offset && piece_at(segments, history, reached)) continue;  // A longer one follows.
    const Offset from = reached == history.log_start ? segment.start_offset : std::max(reached, segment.start_offset);
    const double share =
        static_cast<double>(*end - from) / static_cast<double>(segment.end_offset() - segment.start_offset);
    if (!visit(segment, *end, static_cast<std::int64_t>(share * segment.size_bytes))) return;
    reached = *end;
  }
}

bool is_past_retention(const RemoteSegment& segment, const ExpiryRules& rules) {
  return 0 <= rules.retention_ms && rules.retention_ms <= rules.now_ms &&
         segment.max_timestamp_ms <= rules.now_ms - rules.retention_ms;
}

// A former leader may have deleted segments before this replica learned the new log start.  Segments of every history
// count here, so that damaged epochs cannot make records expire.
Offset first_stored_offset(const RemoteSegments& segments, LogHistory history) {
  // The epochs learn a new log start at once, its checkpoint later.  A gap just before them is such a deletion.
  const Offset known = history.epochs.empty() ? history.log_start : history.epochs.front().start_offset;
  if (history.log_start < known && known <= history.local_start && segments.containing(known + -1).empty())
    history.log_start = known;
  // Unless the epochs or a deleted segment record a deletion, the metadata of the missing segments may only be lost.
  Offset first = std::min(history.local_start, std::max({history.log_start, known, segments.deleted_end()}));
  for (const RemoteSegment& segment : segments.reaching(history.log_start)) {
    if (segment.state == RemoteState::copy_finished) first = std::min(first, segment.start_offset);
    if (first <= history.log_start) return history.log_start;
  }
  return first;
}

Offset log_start_by_retention(const RemoteSegments& segments, const LogHistory& history, const ExpiryRules& rules) {
  std::int64_t excess = 0;
  if (rules.retention_bytes >= 0) {
    const std::uint64_t bytes = rules.only_local_bytes + remote_bytes_of(segments, history, rules.uploaded_end);
    excess = static_cast<std::int64_t>(bytes) - rules.retention_bytes;
  }
  Offset start = history.log_start;
  walk_pieces(segments, history, rules.uploaded_end, [&](const RemoteSegment& segment, Offset end, std::int64_t bytes) {
    if (!is_past_retention(segment, rules) && (excess <= 0 || excess < bytes)) return false;
    excess -= bytes;
    start = end;
    return true;
  });
  return start;
}

bool is_obsolete(const RemoteSegment& segment, const LogHistory& history, const ExpiryRules& rules, Offset log_start) {
  if (segment.id == rules.running_upload || rules.leader_epoch < segment.epochs.back().epoch) return false;
  if (segment.state == RemoteState::copy_finished && rules.kept_start && *rules.kept_start <= segment.last_offset)
    return false;
  if (segment.state == RemoteState::delete_started || segment.last_offset < log_start) return true;
  // Another broker may still finish this upload, so it goes only if no replica can come to depend on it.
  if (segment.state == RemoteState::copy_started) return segment.last_offset < rules.uploaded_end;
  const bool is_of_former_leader = segment.epochs.back().epoch < rules.leader_epoch;
  return is_of_former_leader && is_past_retention(segment, rules) && !history.common_end(segment);
}

}  // namespace

std::uint64_t remote_bytes_of(const RemoteSegments& segments, const LogHistory& history, Offset uploaded_end) {
  std::uint64_t sum = 0;
  walk_pieces(segments, history, uploaded_end, [&sum](const RemoteSegment&, Offset, std::int64_t bytes) {
    sum += static_cast<std::uint64_t>(bytes);
    return true;
  });
  return sum;
}

std::optional<Offset> first_unlisted_offset(const RemoteSegments& segments, const LogHistory& history) {
  Offset reached = first_stored_offset(segments, history);
  for (const RemoteSegment& segment : segments.reaching(reached))
    if (segment.state == RemoteState::copy_finished && segment.start_offset <= reached) reached = segment.end_offset();
  return reached < history.local_start ? std::optional(reached) : std::nullopt;
}

bool awaits_late_writes(const RemoteSegments& segments, const RemoteSegment& segment, std::int64_t settled_ms) {
  return segments.is_unfinished(segment.id) && settled_ms < segment.event_timestamp_ms;
}

ExpiryPlan plan_expiry(const RemoteSegments& segments, const LogHistory& history, const ExpiryRules& rules) {
  ExpiryPlan plan{std::max(first_stored_offset(segments, history), log_start_by_retention(segments, history, rules)),
                  {}};
  for (const RemoteSegment& segment : segments.all()) {
    if (is_obsolete(segment, history, rules, plan.log_start) &&
        !awaits_late_writes(segments, segment, rules.settled_ms))
      plan.deleted.push_back(segment.id);
  }
  return plan;
}

}  // namespace muir::storage
