#include "server/net/response_queue.h"

#include <algorithm>
#include <utility>

#include "server/transport/errc.h"

namespace muir::server {

ResponseQueue::~ResponseQueue() {
  if (shard_ != nullptr) shard_->forget(*this);
  held_.hold(*this, 0);
}

void ResponseQueue::push(PendingResponse finish) {
  shard_ = Shard::current();
  waiting_.push_back(std::move(finish));
  ++unwritten_;
  if (!is_finishing_) tasks_.spawn("finish requests", finish_in_order());
}

Task<void> ResponseQueue::close() { return tasks_.close(); }

Task<void> ResponseQueue::finish_in_order() {
  is_finishing_ = true;
  while (!waiting_.empty()) {
    PendingResponse finish = std::move(waiting_.front());
    waiting_.erase(waiting_.begin());
    // Every task is awaited, even after a failure, because the work that it began has to end.
    auto response = co_await finish;
    // Destroy the request now: the next one may need its share of the memory limit.
    finish = {};
    finished(std::move(response));
  }
  is_finishing_ = false;
}

void ResponseQueue::finished(Result<EncodedResponse> response) {
  if (response && !response->is_silent && !ending_) {
    if (outbox_.is_empty()) ++writes_;
    times_.add(response->timing);
    outbox_.push(std::move(*response));
    return shard_->at_turn_end(*this);
  }
  if (!response && !ending_) ending_ = response.error();
  have_left(1);
}

void ResponseQueue::turn_ended() {
  if (is_sending_) return note_held();
  const std::size_t left = send();
  if (outbox_.is_empty()) return have_left(left);
  tasks_.spawn("send responses", send_rest(left));  // This may destroy the connection, and with it this object.
}

// Sends what the transport accepts.  Returns how many responses are finished, because they are sent or never will be.
std::size_t ResponseQueue::send() {
  CpuAccount::enter(payer_);
  times_.begin_sending(shard_->clock());
  const auto left = outbox_.send(transport_);
  if (!left) {
    fail(left.error());
    return drop_all();
  }
  times_.end_sending(*left, shard_->clock());
  return *left;
}

// Returns how many responses were dropped.
std::size_t ResponseQueue::drop_all() {
  const std::size_t dropped = outbox_.clear();
  times_.end_sending(dropped, shard_->clock());
  return dropped;
}

// Closes the transport.  The first failure is the one that is reported.
void ResponseQueue::fail(Error error) {
  if (!ending_) ending_ = error;
  has_failed_ = true;
  transport_.close();
}

// Sends the responses that could not be sent immediately: they are large, must be read from disk, or wait for the peer.
Task<void> ResponseQueue::send_rest(std::size_t left) {
  is_sending_ = true;
  have_left(left);
  std::uint64_t paused_at = 0;
  while (!outbox_.is_empty()) {
    paused_at = std::min(paused_at, outbox_.work_done());  // work_done() restarts from zero when the outbox was empty.
    if (outbox_.work_done() - paused_at >= Outbox::kPieceBytes) {
      co_await YieldToLoop();
      paused_at = outbox_.work_done();
    }
    Result<> sendable = ok();
    if (!outbox_.was_interrupted()) {
      note_held();
      sendable = co_await until_sendable();
    }
    if (!sendable) fail(sendable.error());
    have_left(sendable ? send() : drop_all());
  }
  held_.hold(*this, 0);
  is_sending_ = false;
}

Task<Result<>> ResponseQueue::until_sendable() {
  const auto cold = outbox_.unread_range();
  if (!cold) co_return co_await transport_.wait_writable();
  const auto resident = co_await cold->file->make_resident(cold->position, cold->size_bytes);
  outbox_.range_was_read();
  co_return resident;
}

void ResponseQueue::drop_responses() { fail(NetErrc::slow); }

// Records the memory held by unsent responses.  Called only before a wait for the peer or the disk.
void ResponseQueue::note_held() { held_.hold(*this, static_cast<std::int64_t>(outbox_.memory_bytes())); }

// Records that `count` responses are finished.  Call it last: it resumes the reader, which may end the connection.
void ResponseQueue::have_left(std::size_t count) {
  unwritten_ -= count;
  if (ending_ && !has_failed_ && outbox_.is_empty()) fail(ending_);
  if (space_ != nullptr && unwritten_ <= space_wanted_) std::exchange(space_, nullptr)->complete(true);
}

Task<Result<>> ResponseQueue::wait_until(std::size_t waiting_max) {
  for (;;) {
    space_wanted_ = ending_ ? 0 : waiting_max;  // After a failure no further request may begin.
    if (unwritten_ <= space_wanted_) break;
    Completion<bool> space;
    space_ = &space;
    co_await space;
  }
  if (has_failed_) co_return ending_;
  co_return ok();
}

Task<Result<>> ResponseQueue::drained() { return wait_until(0); }
Task<Result<>> ResponseQueue::has_room() { return wait_until(kWaitingMax - 1); }

}  // namespace muir::server
