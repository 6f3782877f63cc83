#include "server/broker/share/share_sessions.h"

#include <limits>

#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {

using wire::ErrorCode;

ShareSessions::Outcome ShareSessions::begin_fetch(const ShareSessionRequest& request,
                                                  std::span<const SessionPartition> added,
                                                  std::span<const PartitionKey> forgotten, ShareAccess access) {
  if (added.size() > kPartitionsMax || forgotten.size() > kPartitionsMax) return {ErrorCode::INVALID_REQUEST};
  const std::lock_guard lock(mutex_);
  Outcome outcome;
  auto found = sessions_.end();
  if (request.epoch == kInitialShareEpoch) {
    forgotten = {};
    found = open(request, outcome.cleanup);
    if (found == sessions_.end()) outcome.error = ErrorCode::SHARE_SESSION_LIMIT_REACHED;
  } else {
    found = find(request);
    outcome.error = advance(found, request.epoch);
  }
  if (outcome.error != ErrorCode::NONE || request.epoch == kFinalShareEpoch) return outcome;
  note_use(request, outcome.cleanup);
  Session& session = found->second;
  if (!session.partitions->update(added, forgotten, kPartitionsMax)) {
    outcome.error = ErrorCode::INVALID_REQUEST;
    return outcome;
  }
  if (!forgotten.empty()) {
    outcome.cleanup.members.push_back(
        {found->first.first, found->first.second, session.partitions, {forgotten.begin(), forgotten.end()}, true});
  }
  outcome.turn = session.partitions->begin_turn(std::move(access));
  const std::size_t bytes =
      2 * (sizeof(Session) + request.group_id.size() + request.member_id.size()) + session.partitions->memory_bytes();
  if (!session.charge.try_set(request.payer, bytes, StateUse::growth)) {
    end(found, outcome.cleanup);
    outcome.error = ErrorCode::SHARE_SESSION_LIMIT_REACHED;
    return outcome;
  }
  outcome.partitions = session.partitions;
  return outcome;
}

ErrorCode ShareSessions::begin_acknowledge(const ShareSessionRequest& request) {
  if (request.epoch == kInitialShareEpoch) return ErrorCode::INVALID_SHARE_SESSION_EPOCH;
  const std::lock_guard lock(mutex_);
  return advance(find(request), request.epoch);
}

SessionCleanup ShareSessions::close(const ShareSessionRequest& request) {
  const std::lock_guard lock(mutex_);
  SessionCleanup cleanup;
  if (const auto found = find(request); found != sessions_.end()) end(found, cleanup);
  note_use(request, cleanup);
  return cleanup;
}

SessionCleanup ShareSessions::connection_closed(std::uint64_t connection_id) {
  const std::lock_guard lock(mutex_);
  SessionCleanup cleanup;
  auto last_group = last_group_of_connection_.extract(connection_id);
  if (last_group.empty()) return cleanup;
  for (auto session = sessions_.begin(); session != sessions_.end();)
    session = session->second.connection_id == connection_id ? end(session, cleanup) : std::next(session);
  for (const auto& member : cleanup.members)
    if (member.group_id != last_group.mapped()) check_unused(member.group_id, cleanup);
  check_unused(std::move(last_group.mapped()), cleanup);
  return cleanup;
}

void ShareSessions::clear() {
  const std::lock_guard lock(mutex_);
  for (const auto& [member, session] : sessions_) session.partitions->clear();
  sessions_.clear();
}

ShareSessions::Usage ShareSessions::usage() const {
  const std::lock_guard lock(mutex_);
  Usage usage{.sessions = sessions_.size()};
  for (const auto& [member, session] : sessions_) usage.partitions += session.partitions->size();
  return usage;
}

bool ShareSessions::has_group(std::string_view group_id) const {
  const std::lock_guard lock(mutex_);
  return has_session_of(std::string(group_id));
}

ShareSessions::Sessions::iterator ShareSessions::find(const ShareSessionRequest& request) {
  return sessions_.find({std::string(request.group_id), std::string(request.member_id)});
}

// A member that opens its session again keeps the records that it has acquired.
ShareSessions::Sessions::iterator ShareSessions::open(const ShareSessionRequest& request, SessionCleanup& cleanup) {
  if (const auto former = find(request); former != sessions_.end()) {
    end(former, cleanup);
    cleanup.members.back().keeps_records = true;
  }
  if (!make_room(request.tenant, cleanup)) return sessions_.end();
  Session session{.connection_id = request.connection_id,
                  .tenant = std::string(request.tenant),
                  .partitions = std::make_shared<SessionPartitions>(replicas_)};
  return sessions_.insert_or_assign({std::string(request.group_id), std::string(request.member_id)}, std::move(session))
      .first;
}

ErrorCode ShareSessions::advance(Sessions::iterator session, std::int32_t epoch) {
  if (session == sessions_.end()) return ErrorCode::SHARE_SESSION_NOT_FOUND;
  if (epoch == kFinalShareEpoch) return ErrorCode::NONE;
  if (epoch != session->second.epoch) return ErrorCode::INVALID_SHARE_SESSION_EPOCH;
  session->second.epoch = epoch == std::numeric_limits<std::int32_t>::max() ? kInitialShareEpoch + 1 : epoch + 1;
  return ErrorCode::NONE;
}

bool ShareSessions::make_room(std::string_view tenant, SessionCleanup& cleanup) {
  if (sessions_.size() < slots_) return true;
  std::map<std::string_view, std::size_t> counts;
  auto of_largest = sessions_.end();
  std::size_t largest = 0;
  for (auto session = sessions_.begin(); session != sessions_.end(); ++session) {
    const std::size_t count = ++counts[session->second.tenant];
    if (count <= largest) continue;
    largest = count;
    of_largest = session;
  }
  if (largest < counts[tenant] + 2) return false;
  end(of_largest, cleanup);
  count_event(Event::share_sessions_evicted);
  check_unused(cleanup.members.back().group_id, cleanup);
  return true;
}

ShareSessions::Sessions::iterator ShareSessions::end(Sessions::iterator session, SessionCleanup& cleanup) {
  const std::shared_ptr<SessionPartitions>& partitions = session->second.partitions;
  cleanup.members.push_back({session->first.first, session->first.second, partitions, partitions->clear()});
  return sessions_.erase(session);
}

void ShareSessions::note_use(const ShareSessionRequest& request, SessionCleanup& cleanup) {
  const auto [last_group, is_new] = last_group_of_connection_.try_emplace(request.connection_id, request.group_id);
  if (!is_new && last_group->second != request.group_id)
    check_unused(std::exchange(last_group->second, std::string(request.group_id)), cleanup);
}

void ShareSessions::check_unused(std::string group_id, SessionCleanup& cleanup) const {
  if (!has_session_of(group_id)) cleanup.unused_groups.push_back(std::move(group_id));
}

bool ShareSessions::has_session_of(const std::string& group_id) const {
  const auto first = sessions_.lower_bound({group_id, {}});
  return first != sessions_.end() && first->first.first == group_id;
}

}  // namespace muir::server
