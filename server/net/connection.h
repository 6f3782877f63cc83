#pragma once

#include <functional>
#include <memory>
#include <optional>

#include <boost/intrusive/list.hpp>

#include "server/net/frame_reader.h"
#include "server/net/min_transfer_rate.h"
#include "server/net/response_queue.h"
#include "server/net/unsent_responses.h"
#include "server/request/session.h"
#include "server/runtime/shard.h"
#include "server/transport/transport.h"

namespace muir::server {

class AccessWatch;
class ConnectionMoves;
class HttpService;
class TenantAdmission;
struct PassedConnection;

// Begins a request: begin_request() of pipeline.h, with the services of the process.
using BeginRequest = std::function<Task<Result<PendingResponse>>(Session&, Frame)>;

// Gives a session its tenant, if its listener has tenants and one of them admits it.
using ChooseTenant = std::function<void(Session&)>;

// The connection of one client.  Reads and serves its requests until the client closes it, a limit is exceeded, or the
// process stops.
// Serves one request at a time, as Kafka does.  Only a Produce may still wait for its replicas while the next request
// begins.
// An idle connection consists of this object, its transport, and three small coroutine frames: less than 2 KiB (ADR
// 077).
// Owner: its shard.
class Connection final : public boost::intrusive::list_base_hook<>, private Timer {
 public:
  struct Limits {
    std::size_t frame_bytes_max = 0;                    // socket.request.max.bytes
    std::size_t unauthenticated_frame_bytes_max = 0;    // The frame limit before authentication.
    std::chrono::milliseconds idle_max{};               // connections.max.idle.ms; negative: no limit.
    std::chrono::milliseconds authentication_max{};     // Time to authenticate; zero: no limit.
    std::chrono::milliseconds request_progress_max{};   // MinTransferRate for sending a request; zero: no limit.
    std::chrono::milliseconds response_progress_max{};  // MinTransferRate for reading a response; zero: no limit.
    const HttpService* http = nullptr;                  // Null unless clients may speak HTTP.
  };

  // The memory that the connections of a shard share; outlives them.
  struct Memory {
    BufferPool& pool;
    RequestMemory& requests;
    UnsentResponses& answers;
  };

  // The parts of a connection that move to another shard.
  struct Moving {
    std::size_t destination = 0;  // The index of the shard.
    Session session;
    std::unique_ptr<Transport> transport;  // It has left its shard.
  };

  // `begin_request`, `limits` and the last three, which may be null, outlive the connection.
  Connection(const BeginRequest& begin_request, Session session, std::unique_ptr<Transport> transport, Memory memory,
             const Limits& limits, const ChooseTenant* choose_tenant = nullptr,
             const TenantAdmission* admission = nullptr, ConnectionMoves* moves = nullptr);

  // Serves the connection.  Returns when it is closed and none of its requests is in progress.  The error is the
  // reason.  Returns no error if the connection moves to another shard; ConnectionMoves::begin() was called then.
  Task<Error> run();

  // Call it when run() has returned no error.  Only the destructor may follow.
  Moving depart();

  // Makes run() end soon.  No further request is read.
  void close(Error why);

  // Begins no further request, except those of a login in progress, and makes a waiting fetch respond.  Returns true if
  // no request is in progress and all responses are sent; call it again until then.
  bool drain();

  // For at least the next `span`, closes the connection within seconds if its peer has vanished.
  void check_peer_urgently(std::chrono::seconds span);

  // Returns whether the client has begun a SASL exchange and not completed it.
  bool is_logging_in() const;

  // Returns whether close() was called.
  bool is_closed() const { return static_cast<bool>(why_closed_); }

  // Ends the connection in this process, and returns it with its open socket.  Closes it and returns nothing if it
  // cannot be passed.  Call it when drain() has returned true.
  std::optional<PassedConnection> release();

  // Continues a connection that another process has released.  Call it before run().
  void resume(ByteView unread);

  // Lets `watch` check the client after its handshake and its login.  Call it before run().
  void set_watch(const AccessWatch& watch) { watch_ = &watch; }

  const Session& session() const { return session_; }

  // The time when it last began or finished a request, as far as the idle timer knows.
  Instant last_active() const { return last_active_; }

 private:
  Task<Result<>> shake_hands();
  Task<Result<>> serve_requests();
  Task<Result<>> serve(Frame frame);
  bool is_muted() const;
  Task<Result<>> until_unmuted();
  bool wants_to_move();
  bool may_move() const;
  Task<bool> begin_move();
  Task<void> end(Error why);
  Error read_failed(Error error) const;
  Task<Result<>> wait_for_answer();
  Task<void> watch_peer();
  void fired() override;
  void arm_timer();
  void note_activity();
  bool is_too_slow(Instant now);
  void set_urgent_probes(bool is_urgent);
  bool has_peer_vanished();
  void client_is_known();

  const BeginRequest& begin_request_;
  const ChooseTenant* const choose_tenant_;
  const TenantAdmission* const admission_;
  ConnectionMoves* const moves_;
  const AccessWatch* watch_ = nullptr;
  Session session_;
  std::unique_ptr<Transport> transport_;
  const Limits& limits_;
  FrameReader frames_;
  ResponseQueue answers_;
  Instant last_active_{};
  Instant known_by_ = Instant::max();  // The deadline for authentication.
  std::uint64_t bytes_seen_ = 0;       // Bytes of the current frame or response at the last timer check.
  MinTransferRate sending_;
  MinTransferRate taking_;
  TaskGroup watching_;
  Sleep* muted_ = nullptr;   // Set while the client is throttled by a quota.
  bool is_reading_ = false;  // The connection waits for the next frame.
  bool is_draining_ = false;
  bool is_moving_ = false;
  bool is_probed_urgently_ = false;
  std::uint16_t urgent_checks_left_ = 0;
  std::uint16_t destination_ = 0;  // Set by wants_to_move().
  Error why_closed_;
};

}  // namespace muir::server
