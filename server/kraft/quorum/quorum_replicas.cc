#include "server/kraft/quorum/quorum_replicas.h"

#include <utility>

#include "server/errors/quorum_errc.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "storage/log/files/errc.h"

namespace muir::server {

void QuorumReplicas::post(QuorumInbox::Message message) {
  inbox_.add(std::move(message));
  core_.hooks.wake();
}

Task<storage::QuorumResponse> QuorumReplicas::receive(storage::QuorumRequest request) {
  if (inbox_.is_closed()) co_return QuorumInbox::refusal_of(request);
  QuorumInbox::Reply reply;
  post(QuorumInbox::Request{std::move(request), &reply});
  co_return co_await reply;
}

Task<QuorumReplicas::Fetched> QuorumReplicas::fetch(storage::QuorumFetchRequest request, Offset known_high_watermark,
                                                    Instant deadline, std::uint64_t bytes_max) {
  for (;;) {
    auto received = co_await receive(request);
    Fetched fetched{std::get<storage::QuorumFetchResponse>(std::move(received)), {}, core_.log->start_offset()};
    const auto& response = fetched.response;
    const bool is_redirected = response.diverging || response.snapshot;
    if (response.error != storage::QuorumError::none || is_redirected) co_return fetched;
    if (request.offset < core_.log->end_offset()) {
      auto records = co_await core_.log->read(request.offset, core_.log->end_offset(), bytes_max);
      if (records) fetched.records = std::move(*records);
      co_return fetched;
    }
    const bool has_news = known_high_watermark < response.high_watermark;
    if (has_news || deadline <= core_.clock.now() || inbox_.is_closed()) co_return fetched;
    co_await inbox_.wait_for_news(deadline);
  }
}

Task<bool> QuorumReplicas::wait_for_progress(Instant deadline) {
  if (inbox_.is_closed()) co_return false;
  core_.hooks.wake();  // The driver has to learn the deadline.
  co_await inbox_.wait_for_news(deadline);
  co_return !inbox_.is_closed();
}

void QuorumReplicas::handle(QuorumInbox::Message message) {
  const Instant now = core_.clock.now();
  if (auto* request = std::get_if<QuorumInbox::Request>(&message)) {
    reply_ = request->reply;
    core_.enqueue(std::visit([&](const auto& one) { return core_.state.receive(one, now); }, request->request));
  } else if (auto* response = std::get_if<QuorumInbox::Response>(&message)) {
    fetched_ = std::move(response->records);
    core_.enqueue(std::visit([&](const auto& one) { return core_.state.receive(response->request, one, now); },
                             response->response));
  } else if (auto* failure = std::get_if<QuorumInbox::Failure>(&message)) {
    core_.enqueue(core_.state.request_failed(failure->to, now));
  } else if (const auto* end = std::get_if<QuorumInbox::ProcessEnd>(&message)) {
    core_.state.process_ended(end->replica, now);
  } else if (auto* snapshot = std::get_if<QuorumInbox::Snapshot>(&message)) {
    if (snapshot->bytes) {
      arrived_ = std::move(*snapshot);
    } else {
      core_.state.snapshot_failed();
    }
  }
}

// A batch that is incomplete, or does not continue the log, is fetched again.
Task<Result<void>> QuorumReplicas::append_fetched() {
  OwnedBytes fetched = std::exchange(fetched_, {});
  bool has_appended = false;
  for (MutableByteView rest = fetched; !rest.empty();) {
    const auto batch = read_batch(rest);
    if (!batch || batch->base_offset != core_.log->end_offset()) break;
    const auto appended = co_await core_.log->append(rest.first(batch->size_bytes), batch->epoch);
    core_.note_room(appended || appended.error() != storage::Errc::disk_full);
    if (!appended && appended.error() == storage::Errc::disk_full) break;
    if (!appended) co_return appended.error();
    has_appended = true;
    count_event(Event::metadata_records_fetched, static_cast<std::uint64_t>(batch->end_offset - batch->base_offset));
    core_.bytes_since_snapshot += batch->size_bytes;
    core_.state.appended(batch->end_offset, batch->epoch);
    if (const auto learned = core_.learn_voters(*batch); !learned) co_return learned.error();
    rest = rest.subspan(batch->size_bytes);
  }
  core_.next_offset = core_.log->end_offset();
  if (has_appended) co_return co_await core_.sync_if_there_is_room();
  // The leader would send the same records again at once.
  if (const auto leader = core_.leader_id(); leader && !fetched.empty())
    core_.enqueue(core_.state.request_failed(*leader, core_.clock.now()));
  co_return ok();
}

Task<Result<void>> QuorumReplicas::install_snapshot() {
  const QuorumInbox::Snapshot snapshot = std::move(*std::exchange(arrived_, std::nullopt));
  // During the download there may have been an election, and records of a new leader that must not be removed.
  const storage::OffsetAndEpoch end = core_.state.log().end();
  const bool is_outdated = snapshot.id.offset < end.offset && snapshot.id.epoch <= end.epoch;
  if (is_outdated || !core_.state.is_follower()) {
    core_.state.snapshot_failed();
    co_return ok();
  }
  auto voters = co_await core_.log->install_snapshot(snapshot.id, *snapshot.bytes);
  if (!voters && voters.error() == QuorumErrc::malformed_snapshot) {
    core_.state.snapshot_failed();  // It is fetched again.
    co_return ok();
  }
  if (!voters) co_return voters.error();
  core_.next_offset = core_.log->end_offset();
  core_.bytes_since_snapshot = 0;
  core_.enqueue(core_.state.snapshot_fetched(snapshot.id, std::move(*voters)));
  co_return ok();
}

}  // namespace muir::server
