// MetadataQuorum and the other replicas: their requests, and what they respond to ours.
#include <utility>

#include "server/errors/quorum_errc.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "storage/log/errc.h"

namespace muir::server {

using storage::QuorumError;

Task<storage::QuorumResponse> MetadataQuorum::receive(storage::QuorumRequest request) {
  if (inbox_.is_closed()) co_return QuorumInbox::refusal_of(request);
  QuorumInbox::Reply reply;
  inbox_.add(QuorumInbox::Request{std::move(request), &reply});
  wake_();
  co_return co_await reply;
}

Task<MetadataQuorum::Fetched> MetadataQuorum::fetch(storage::QuorumFetchRequest request, Offset known_high_watermark,
                                                    Instant deadline, std::uint64_t bytes_max) {
  for (;;) {
    auto received = co_await receive(request);
    Fetched fetched{std::get<storage::QuorumFetchResponse>(std::move(received)), {}, log_->start_offset()};
    const auto& response = fetched.response;
    const bool is_redirected = response.diverging || response.snapshot;
    if (response.error != QuorumError::none || is_redirected) co_return fetched;
    if (request.offset < log_->end_offset()) {
      auto records = co_await log_->read(request.offset, log_->end_offset(), bytes_max);
      if (records) fetched.records = std::move(*records);
      co_return fetched;
    }
    const bool has_news = known_high_watermark < response.high_watermark;
    if (has_news || deadline <= clock_.now() || inbox_.is_closed()) co_return fetched;
    co_await inbox_.wait_for_news(deadline);
  }
}

void MetadataQuorum::responded(storage::Answered request, storage::QuorumResponse response, OwnedBytes records) {
  inbox_.add(QuorumInbox::Response{request, std::move(response), std::move(records)});
  wake_();
}

void MetadataQuorum::request_failed(NodeId to) {
  inbox_.add(QuorumInbox::Failure{to});
  wake_();
}

void MetadataQuorum::process_ended(NodeId replica) {
  inbox_.add(QuorumInbox::ProcessEnd{replica});
  wake_();
}

void MetadataQuorum::snapshot_arrived(storage::OffsetAndEpoch id, OwnedBytes bytes) {
  inbox_.add(QuorumInbox::Snapshot{id, std::move(bytes)});
  wake_();
}

void MetadataQuorum::snapshot_failed(storage::OffsetAndEpoch id) {
  inbox_.add(QuorumInbox::Snapshot{id, std::nullopt});
  wake_();
}

std::optional<NodeId> MetadataQuorum::leader_id() const {
  const auto leader = quorum_.leader_id();
  const bool has_resigned = leader == params_.quorum.local.id && !quorum_.is_leader();
  return has_resigned ? std::nullopt : leader;
}

std::vector<storage::Endpoint> MetadataQuorum::endpoints_of(NodeId id) const {
  return id == params_.quorum.local.id ? params_.quorum.local_endpoints : quorum_.endpoints_of(id);
}

// Handles one message after the other, because the actions of each must be complete before the next.
Task<Result<void>> MetadataQuorum::handle_messages() {
  if (inbox_.is_empty()) co_return ok();
  while (!inbox_.is_empty()) {
    QuorumInbox::Message message = inbox_.take();
    std::optional<storage::QuorumResponse> refusal;
    if (const auto* request = std::get_if<QuorumInbox::Request>(&message))
      refusal = QuorumInbox::refusal_of(request->request);
    handle(std::move(message));
    auto done = co_await carry_out_all();
    if (done && arrived_) done = co_await install_snapshot();
    if (done) continue;
    if (reply_ != nullptr) std::exchange(reply_, nullptr)->complete(std::move(*refusal));
    co_return done.error();
  }
  enqueue(quorum_.tick(clock_.now()));  // A response makes room for the next request.
  co_return co_await carry_out_all();
}

void MetadataQuorum::handle(QuorumInbox::Message message) {
  const Instant now = clock_.now();
  if (auto* request = std::get_if<QuorumInbox::Request>(&message)) {
    reply_ = request->reply;
    enqueue(std::visit([&](const auto& one) { return quorum_.receive(one, now); }, request->request));
  } else if (auto* response = std::get_if<QuorumInbox::Response>(&message)) {
    fetched_ = std::move(response->records);
    enqueue(
        std::visit([&](const auto& one) { return quorum_.receive(response->request, one, now); }, response->response));
  } else if (auto* failure = std::get_if<QuorumInbox::Failure>(&message)) {
    enqueue(quorum_.request_failed(failure->to, now));
  } else if (const auto* end = std::get_if<QuorumInbox::ProcessEnd>(&message)) {
    quorum_.process_ended(end->replica, now);
  } else if (auto* snapshot = std::get_if<QuorumInbox::Snapshot>(&message)) {
    if (snapshot->bytes) {
      arrived_ = std::move(*snapshot);
    } else {
      quorum_.snapshot_failed();
    }
  }
}

// A batch that is incomplete, or does not continue the log, is fetched again.
Task<Result<void>> MetadataQuorum::append_fetched() {
  OwnedBytes fetched = std::exchange(fetched_, {});
  bool has_appended = false;
  for (MutableByteView rest = fetched; !rest.empty();) {
    const auto batch = read_batch(rest);
    if (!batch || batch->base_offset != log_->end_offset()) break;
    const auto appended = co_await log_->append(rest.first(batch->size_bytes), batch->epoch);
    note_room(appended || appended.error() != storage::Errc::disk_full);
    if (!appended && appended.error() == storage::Errc::disk_full) break;
    if (!appended) co_return appended.error();
    has_appended = true;
    count_event(Event::metadata_records_fetched, static_cast<std::uint64_t>(batch->end_offset - batch->base_offset));
    bytes_since_snapshot_ += batch->size_bytes;
    quorum_.appended(batch->end_offset, batch->epoch);
    if (const auto learned = learn_voters(*batch); !learned) co_return learned.error();
    rest = rest.subspan(batch->size_bytes);
  }
  next_offset_ = log_->end_offset();
  if (has_appended) co_return co_await sync_if_there_is_room();
  // The leader would send the same records again at once.
  if (const auto leader = leader_id(); leader && !fetched.empty())
    enqueue(quorum_.request_failed(*leader, clock_.now()));
  co_return ok();
}

// A voter set counts as soon as it is in the log (KIP-853).
Result<void> MetadataQuorum::learn_voters(const ReadBatch& batch) {
  for (std::size_t i = 0; i < batch.controls.size(); ++i) {
    const auto& control = batch.controls[i];
    const Offset at = batch.control_offsets[i];
    if (control.type == ControlType::kraft_version) {
      const auto version = read_kraft_version(control.value);
      if (!version) return version.error();
      quorum_.kraft_version_appended(at, *version);
    } else if (control.type == ControlType::kraft_voters) {
      auto voters = read_kraft_voters(control.value);
      if (!voters) return voters.error();
      enqueue(quorum_.voters_appended(at, std::move(*voters)));
    }
  }
  return ok();
}

Task<Result<void>> MetadataQuorum::truncate(Offset end) {
  const auto truncated = co_await log_->truncate(end);
  if (!truncated) co_return truncated.error();
  next_offset_ = log_->end_offset();
  co_return ok();
}

Task<Result<void>> MetadataQuorum::discard_log() {
  log_warn("Discarding the metadata log, because the quorum was recovered from a controller that had less of it",
           field("end_offset", log_->end_offset().value), field("epoch", quorum_.epoch().value));
  const auto discarded = co_await log_->discard();
  if (!discarded) co_return discarded.error();
  next_offset_ = log_->end_offset();
  bytes_since_snapshot_ = 0;
  co_return ok();
}

Task<Result<void>> MetadataQuorum::install_snapshot() {
  const QuorumInbox::Snapshot snapshot = std::move(*std::exchange(arrived_, std::nullopt));
  // During the download there may have been an election, and records of a new leader that must not be removed.
  const storage::OffsetAndEpoch end = quorum_.log().end();
  const bool is_outdated = snapshot.id.offset < end.offset && snapshot.id.epoch <= end.epoch;
  if (is_outdated || !quorum_.is_follower()) {
    quorum_.snapshot_failed();
    co_return ok();
  }
  auto voters = co_await log_->install_snapshot(snapshot.id, *snapshot.bytes);
  if (!voters && voters.error() == QuorumErrc::malformed_snapshot) {
    quorum_.snapshot_failed();  // It is fetched again.
    co_return ok();
  }
  if (!voters) co_return voters.error();
  next_offset_ = log_->end_offset();
  bytes_since_snapshot_ = 0;
  enqueue(quorum_.snapshot_fetched(snapshot.id, std::move(*voters)));
  co_return co_await carry_out_all();
}

void MetadataQuorum::report(const storage::ReportViolation& violation) const { report_(violation.what); }

}  // namespace muir::server
