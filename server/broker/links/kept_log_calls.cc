#include "server/broker/links/kept_log_calls.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "server/broker/links/timed_calls.h"
#include "server/broker/services/broker_services.h"
#include "server/replica/directories/log_manager.h"
#include "server/replica/repair/remains_keeper.h"
#include "server/replica/replica_manager.h"
#include "server/runtime/log.h"
#include "storage/log/recovery/kept_pieces.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kFetchWaitMax{10};  // For removed records that are copied from the store or a disk.
constexpr std::chrono::seconds kKeptReadTimeout{10};
constexpr std::chrono::milliseconds kJoinPollInterval{50};

// The batches of one segment of another kept log, on their way into a file.
struct JoinedSegment {
  storage::FilePtr file;
  std::uint64_t size_bytes = 0;
};

// Blocks.
Result<void> append_joined(storage::Disk& disk, const std::string& directory, const KeptReadResult& result,
                           JoinedSegment& segment) {
  const auto bytes = wire::from_base64(result.base64);
  if (!bytes || segment.size_bytes + bytes->size() > INT32_MAX) return storage::Errc::corrupt_batch;
  if (!storage::has_room_for_kept_bytes(disk, directory, std::ssize(*bytes),
                                        static_cast<std::int64_t>(segment.size_bytes)))
    return storage::Errc::disk_full;
  if (!segment.file) {
    const auto file = disk.open(storage::fetched_segment_path(directory), storage::OpenMode::replace).get();
    if (!file) return file.error();
    segment.file = *file;
  }
  const ByteView part = *bytes;
  auto done = segment.file->write(segment.size_bytes, std::span(&part, 1)).get();
  segment.size_bytes += part.size();
  if (done && result.position < 0) done = segment.file->sync_data().get();
  return done;
}

// Returns the newest offsets from `start` on that a kept log lacks, or nothing.  If it has the batches and only begins
// later, the range ends at its first segment and is not valid.  Blocks.
LinkResult<std::optional<KeptRange>> find_lacking(storage::Disk& disk, const std::string& path, std::int64_t start) {
  const auto mark = storage::read_kept_mark(disk, path).run_inline();
  const auto files = storage::measure_segments(disk, path).run_inline();
  if (!mark || !files || !files->first) return LinkError{"The kept log has been removed."};
  std::optional<KeptRange> lacking;
  if (!mark->lacking.empty() && start < mark->lacking.back().end.value)
    lacking = {std::max(start, mark->lacking.back().begin.value), mark->lacking.back().end.value};
  if (mark->lacking.empty() && start < std::max(mark->start, *files->first).value)
    lacking = {start, files->first->value};
  return lacking;
}

Task<bool> is_still_joining() { co_return true; }

}  // namespace

Task<LinkReply> KeptLogCalls::serve(LinkCall call) {
  KeptLogsQuery logs;
  KeptReadQuery batches;
  std::vector<KeptJoin> joins;
  if (call.verb == kKeptLogsVerb && read_link_json(call.body, logs)) co_return co_await survey(std::move(logs));
  if (call.verb == kKeptReadVerb && read_link_json(call.body, batches)) co_return co_await read(batches);
  if (call.verb == kKeptJoinVerb && read_link_json(call.body, joins)) co_return co_await join(std::move(joins));
  co_return LinkError{"A request about kept logs has a field of the wrong type.", true};
}

Task<LinkReply> KeptLogCalls::survey(KeptLogsQuery query) {
  BrokerServices& broker = context_.broker();
  RemainsKeeper& remains = broker.replica_manager.remains();
  const Instant deadline = context_.shard().clock().now() + kFetchWaitMax;
  std::vector<KeptLog> all;
  for (const Uuid& id : query.ids) {
    const auto note = find_deletion(*context_.image(), id);
    if (is_stopped_) co_return TimedCalls::stopped();
    bool stays = note.has_value();
    if (stays && query.prepares) stays = co_await remains.hold(id);
    if (!stays) continue;
    // A join uses the same file as a fetch from the store.
    KeptStore store{remains.store.logs};
    if (remains.store.fetch) {
      store.fetch = [this, &remains, id](KeptFetch fetch, Instant until) {
        return joining_.contains(id) ? is_still_joining() : remains.store.fetch(std::move(fetch), until);
      };
    }
    KeptLogSurvey survey(broker.replicas, broker.logs, context_.pool(), store, *note);
    auto found = co_await survey.run(query.prepares, deadline);
    std::ranges::move(found, std::back_inserter(all));
  }
  co_return to_link_json(all);
}

LinkResult<std::string> KeptLogCalls::path_of(const Uuid& id, std::int32_t partition, const Uuid& directory) const {
  const auto note = find_deletion(*context_.image(), id);
  if (!note || !note->is_of_records() || note->has_returned) return LinkError{"These records are no longer kept."};
  const LogManager& logs = context_.broker().logs;
  for (const LogManager::DirStatus& dir : logs.dirs())
    if (dir.is_online && logs.dir_id(dir.path) == directory)
      return storage::kept_log_path(dir.path, note->topic, PartitionId{partition}, id);
  return LinkError{"The log directory is not online."};
}

Task<LinkReply> KeptLogCalls::read(KeptReadQuery query) {
  const auto path = path_of(query.id, query.partition, query.directory);
  if (!path) co_return path.error();
  const storage::KeptRead wanted{
      {Offset{query.wanted.begin}, Offset{query.wanted.end}}, query.position, Offset{query.plain_end}};
  storage::Disk& disk = context_.broker().logs.disk();
  const auto read_step = [&]() -> LinkReply {
    const auto batches = storage::read_kept_batches(disk, *path, wanted).run_inline();
    if (!batches) return LinkError{fmt::format("Failed to read {}: {}.", *path, batches.error().message())};
    return to_link_json(KeptReadResult{batches->begin.value, batches->position, wire::to_base64(batches->bytes)});
  };
  co_return co_await context_.pool().run(read_step);
}

Task<LinkReply> KeptLogCalls::join(std::vector<KeptJoin> joins) {
  std::map<Uuid, std::vector<KeptJoin>> by_note;
  for (KeptJoin& one : joins) by_note[one.target.id].push_back(std::move(one));
  std::set<Uuid> running;
  for (auto& [id, of_note] : by_note) {
    running.insert(id);
    if (!is_stopped_ && joining_.insert(id).second) tasks_.spawn("join kept logs", join_note(id, std::move(of_note)));
  }
  const Clock& clock = context_.shard().clock();
  for (const Instant deadline = clock.now() + kFetchWaitMax; !is_stopped_;) {
    std::erase_if(running, [this](const Uuid& id) { return !joining_.contains(id); });
    if (running.empty() || deadline <= clock.now()) co_return to_link_json(running);
    co_await sleep_until(clock.now() + kJoinPollInterval);
  }
  co_return TimedCalls::stopped();
}

Task<void> KeptLogCalls::join_note(Uuid id, std::vector<KeptJoin> joins) {
  const auto note = find_deletion(*context_.image(), id);
  for (const KeptJoin& one : joins) {
    if (!note || is_stopped_) break;
    const auto joined = co_await join_partition(*note, one);
    if (!joined && !is_stopped_)
      log_warn("Failed to copy removed records from another disk", field("topic", note->topic),
               field("partition", one.target.partition), field("error", joined.error().message));
  }
  joining_.erase(id);
}

Task<LinkResult<>> KeptLogCalls::join_partition(const DeletionNote& note, const KeptJoin& join) {
  const auto path = path_of(note.id, join.target.partition, join.target.directory);
  if (!path) co_return path.error();
  const KeptFetch target{*path, note.topic, {note.source_id, PartitionId{join.target.partition}}};
  storage::Disk& disk = context_.broker().logs.disk();
  const KeptStore& store = context_.broker().replica_manager.remains().store;
  const auto read_mark = [&] { return storage::read_kept_mark(disk, target.path).run_inline(); };
  const auto mark = co_await context_.pool().run(read_mark);
  // Another command may have begun a fetch from the store.
  for (bool is_fetching = store.fetch && mark && mark->is_tiered; is_fetching && !is_stopped_;)
    is_fetching = co_await store.fetch(target, context_.shard().clock().now() + std::chrono::seconds{1});
  while (!is_stopped_) {
    const auto find = [&] { return find_lacking(disk, target.path, join.start); };
    const auto lacking = co_await context_.pool().run(find);
    if (!lacking) co_return lacking.error();
    if (!*lacking) break;
    const KeptRange wanted = **lacking;
    auto step = wanted.begin < wanted.end ? copy_from_any(target, join.sources, wanted) : add_segment(target, wanted);
    const auto added = co_await step;
    if (!added) co_return added;
  }
  co_return LinkResult<>();
}

// Adds the last segment of `wanted`, from the first source that can read it.
Task<LinkResult<>> KeptLogCalls::copy_from_any(const KeptFetch& target, const std::vector<KeptLog>& sources,
                                               KeptRange wanted) {
  LinkResult<> copied = LinkError{fmt::format("No kept log has offset {}.", wanted.end - 1)};
  for (const KeptLog& source : sources) {
    const auto has_end = [wanted](const KeptRange& held) { return held.begin < wanted.end && wanted.end <= held.end; };
    const auto held = std::ranges::find_if(source.held, has_end);
    if (held == source.held.end()) continue;
    const KeptRange part{std::max(wanted.begin, held->begin), wanted.end};
    copied = co_await copy_segment(target, source, part);
    if (copied) break;
  }
  co_return copied;
}

Task<LinkResult<>> KeptLogCalls::copy_segment(const KeptFetch& target, const KeptLog& source, KeptRange wanted) {
  storage::Disk& disk = context_.broker().logs.disk();
  const auto find_plain_end = [&] { return storage::plain_end_of_kept_log(disk, target.path).run_inline(); };
  const Offset plain_end = co_await context_.pool().run(find_plain_end);
  KeptReadQuery query{source.id, source.partition, source.directory, wanted, 0, plain_end.value};
  JoinedSegment segment;
  KeptRange offsets{wanted.end, wanted.end};
  while (query.position >= 0) {
    const auto turn = co_await steps_.turn();
    LinkCall call = deletion_call(kKeptReadVerb, query);
    const LinkReply reply = co_await context_.call(NodeId{source.broker}, std::move(call), kKeptReadTimeout);
    if (!reply) co_return reply.error();
    const auto result = from_link_json<KeptReadResult>(*reply);
    if (!result || result->begin < 0 || wanted.end <= result->begin ||
        (result->position >= 0 && result->position <= query.position))
      co_return LinkError{fmt::format("Broker {} has sent an invalid response.", source.broker)};
    const auto append = [&] { return append_joined(disk, target.path, *result, segment); };
    const auto appended = co_await context_.pool().run(append);
    if (!appended) co_return LinkError{appended.error().message()};
    offsets.begin = std::min(offsets.begin, result->begin);
    query.position = result->position;
  }
  segment.file.reset();
  co_return co_await add_segment(target, offsets);
}

Task<LinkResult<>> KeptLogCalls::add_segment(const KeptFetch& target, KeptRange offsets) {
  BrokerServices& broker = context_.broker();
  const storage::OffsetRange range{Offset{offsets.begin}, Offset{offsets.end}};
  const auto filled = co_await fill_kept_log(broker.replicas, context_.pool(), broker.logs.disk(), target, range);
  if (!filled) co_return LinkError{filled.error().message()};
  co_return LinkResult<>();
}

}  // namespace muir::server
