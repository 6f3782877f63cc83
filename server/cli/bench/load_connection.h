#pragma once

#include <deque>
#include <memory>

#include "server/cli/bench/lane.h"
#include "server/cli/bench/workload.h"
#include "server/client/connection/client_error.h"
#include "server/transport/transport.h"

namespace muir::server {

// One non-blocking connection under load.  Sends the requests of its lane up to the in-flight limit, and reads
// responses.  Owner: a LoadRun; used only on its thread.
class LoadConnection {
 public:
  // A read buffer for many connections.  Complete responses are verified in it, without a copy.
  using Scratch = OwnedBytes;

  LoadConnection(std::unique_ptr<Transport> transport, std::unique_ptr<Lane> lane, std::int32_t in_flight_max,
                 Scratch& scratch)
      : transport_(std::move(transport)), lane_(std::move(lane)), in_flight_max_(in_flight_max), scratch_(scratch) {}

  // A verified response, and when its request was due.
  struct Completed {
    Instant due;
    LaneProgress progress;
  };

  // Adds a request that was due at `at` and is not sent yet.  An open loop calls this on its schedule.
  void fall_due(Instant at) { due_.push_back(at); }
  std::size_t due() const { return due_.size(); }

  // Sends due requests up to the limits of in-flight requests and the socket.  With `closed_loop`, one is always due.
  ClientResult<> send_due(bool closed_loop);

  // Reads the available responses and passes each to `counted`.
  template <class F>
  ClientResult<> receive(F counted) {
    may_have_more_ = true;
    for (;;) {
      const auto frame = next_frame();
      if (!frame) return frame.error();
      if (!frame->has_value()) return {};
      const auto completed = check_response(**frame);
      if (!completed) return completed.error();
      counted(*completed);
    }
  }

  bool is_idle() const { return in_flight_.empty() && unsent_.empty(); }
  bool wants_to_write() const { return !unsent_.empty(); }
  int fd() const { return transport_->fd(); }
  Lane& lane() { return *lane_; }
  std::uint64_t sent_requests() const { return sent_requests_; }

 private:
  ClientResult<> flush();
  ClientResult<std::optional<ByteView>> next_frame();
  ClientResult<bool> read_more();
  ClientResult<std::size_t> read_into(MutableByteView into);
  ClientResult<Completed> check_response(ByteView frame);

  std::unique_ptr<Transport> transport_;
  std::unique_ptr<Lane> lane_;
  const std::int32_t in_flight_max_;
  Scratch& scratch_;
  std::deque<Instant> due_;
  std::deque<Instant> in_flight_;  // The due time of each request, oldest first.
  std::int32_t next_correlation_id_ = 0;
  std::int32_t oldest_correlation_id_ = 0;
  std::uint64_t sent_requests_ = 0;
  ByteView unsent_;  // The rest of the lane's last request.
  ByteView unread_;  // A part of scratch_; empty when receive() has returned.
  OwnedBytes part_;  // An incomplete response, in the first part_size_ bytes.
  std::size_t part_size_ = 0;
  bool may_have_more_ = false;  // The last read filled its buffer.
};

}  // namespace muir::server
