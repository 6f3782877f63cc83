#include "server/broker/tiering/remote_fetches.h"

#include <utility>

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kResultLifetime{2'000};  // For a result that no fetch has taken.
constexpr std::chrono::milliseconds kStopCheckInterval{50};

}  // namespace

RemoteFetches::RemoteFetches(TieringContext& context, RemoteMetadata& metadata)
    : context_(context), reader_(context, metadata) {
  apply_settings();
}

bool RemoteFetches::try_begin(const std::string& tenant) {
  if (context_.is_stopping) return false;
  std::size_t& running = running_by_tenant_[tenant];
  if (running >= context_.settings.reader_threads + context_.settings.pending_reads_max) return false;
  ++running;
  return true;
}

void RemoteFetches::end(const std::string& tenant) {
  if (--running_by_tenant_.at(tenant) == 0) running_by_tenant_.erase(tenant);
}

void RemoteFetches::forget(const ReadKey& key, RunningRead& read) {
  if (read.taken.value()) return;
  reads_.erase(key);
  read.taken.set(true);
}

Task<Result<StoredRecords>> RemoteFetches::read(ReplicaView view, RemoteQuery query, RemoteWait wait) {
  const std::string topic = view.partition.topic;
  const ReadKey key{key_of(view.partition), view.leader_epoch,     query.from,
                    query.bytes_max,        query.reads_committed, query.at_least_one_batch};
  const Instant now = context_.now();
  if (!reads_.contains(key)) {
    TransferOwner owner = context_.broker.owner_of(topic);
    if (query.bytes_max == 0 || quota_.is_exceeded(now) || !try_begin(owner.tenant)) co_return StoredRecords();
    const auto added = std::make_shared<RunningRead>();
    added->began = now;
    reads_.emplace(key, added);
    context_.count(topic, &TieringCounts::fetch_requests);
    context_.tasks.spawn("remote read", run_read(key, added, std::move(view), query, std::move(owner)));
  }
  const std::shared_ptr<RunningRead> running = reads_.at(key);
  const Instant deadline = (wait == RemoteWait::once ? running->began : now) + context_.settings.fetch_wait_max;
  co_await running->result.wait_until(deadline);
  const auto& result = running->result.value();
  if (!result) {
    ++context_.figures.expired_fetches;
    co_return StoredRecords();
  }
  forget(key, *running);
  co_return *result;
}

Task<void> RemoteFetches::run_read(ReadKey key, std::shared_ptr<RunningRead> read, ReplicaView view, RemoteQuery query,
                                   TransferOwner owner) {
  const std::string topic = view.partition.topic;
  auto found = co_await reader_.read(std::move(view), query, owner);
  if (found) {
    quota_.record(found->records.size_bytes, context_.now());
    context_.count(topic, &TieringCounts::fetch_bytes, found->records.size_bytes);
  }
  read->result.set(std::move(found));
  const Instant deadline = context_.now() + kResultLifetime;
  while (!context_.is_stopping && !read->taken.value() && context_.now() < deadline)
    co_await read->taken.wait_until(context_.now() + kStopCheckInterval);
  forget(key, *read);
  end(owner.tenant);
}

Task<RemoteFetches::FoundOffset> RemoteFetches::find(ReplicaView view, std::int64_t timestamp, LookupTime time) {
  const auto timeout = time.timeout.count() > 0 ? time.timeout : context_.settings.list_offsets_timeout;
  const Instant deadline = time.began.value_or(context_.now()) + timeout;
  const auto result = std::make_shared<AwaitedResult<FoundOffset>>();
  if (context_.now() < deadline) {
    TransferOwner owner = context_.broker.owner_of(view.partition.topic);
    if (!try_begin(owner.tenant)) co_return ReplicaErrc::replica_not_available;
    context_.tasks.spawn("remote look-up", run_find(result, std::move(view), timestamp, std::move(owner)));
    co_await result->wait_until(deadline);
  }
  if (result->value()) co_return *result->value();
  ++context_.figures.expired_lookups;
  co_return ReplicaErrc::request_timed_out;
}

Task<void> RemoteFetches::run_find(std::shared_ptr<AwaitedResult<FoundOffset>> result, ReplicaView view,
                                   std::int64_t timestamp, TransferOwner owner) {
  const FoundOffset found = co_await reader_.find(std::move(view), timestamp, owner);
  end(owner.tenant);
  result->set(found);
}

}  // namespace muir::server
