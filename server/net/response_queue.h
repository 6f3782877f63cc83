#pragma once

#include <utility>
#include <vector>

#include "server/net/outbox.h"
#include "server/net/response_times.h"
#include "server/net/unsent_responses.h"
#include "server/request/api_table.h"
#include "server/runtime/shard.h"
#include "server/transport/transport.h"
#include "wire/base/task.h"
#include "wire/base/task_group.h"

namespace muir::server {

// The responses of a connection, in the order of its requests.  All that are ready are sent together at the end of the
// loop turn, with one system call and one wake-up of the client.  No coroutine runs while the queue is empty.
// Owner: a Connection, on its shard.
class ResponseQueue final : private TurnEnd, private UnsentResponses::Holder {
 public:
  // The maximum number of Produce requests that wait for their replicas at once on one connection.
  static constexpr std::size_t kWaitingMax = 32;

  ResponseQueue(Transport& transport, UnsentResponses& held) : transport_(transport), held_(held) {}
  ~ResponseQueue();

  void push(PendingResponse finish);

  // Sets the CPU account that is charged for sending from now on, or null.
  void set_payer(CpuAccountPtr payer) { payer_ = std::move(payer); }

  // Waits until all responses pushed so far have been sent, or sending has failed.
  Task<Result<>> drained();

  std::int32_t records_bytes_max() const { return held_.records_bytes_max(); }

  bool is_drained() const { return unwritten_ == 0; }

  // Returns whether a request is still in progress.  Otherwise what is left waits for the end of the turn or for the
  // peer.
  bool is_finishing() const { return is_finishing_; }

  // Returns whether a response is ready and not completely sent, and how many bytes have been sent.
  bool is_writing() const { return !outbox_.is_empty(); }
  std::uint64_t bytes_written() const { return outbox_.bytes_sent(); }

  // A number that increases each time that sending begins again; bytes_written() restarts from zero then.
  std::uint64_t writes() const { return writes_; }

  // Waits until there is room for one more request.  takes_more() returns whether there is room now.
  Task<Result<>> has_room();
  bool takes_more() const { return unwritten_ < kWaitingMax && !ending_; }

  // Returns when the last request has ended and its response was sent or dropped.  Nothing may be pushed meanwhile.
  Task<void> close();

 private:
  Task<void> finish_in_order();
  void finished(Result<EncodedResponse> response);
  void turn_ended() override;
  void drop_responses() override;
  void note_held();
  std::size_t send();
  std::size_t drop_all();
  Task<void> send_rest(std::size_t left);
  Task<Result<>> until_sendable();
  void fail(Error error);
  Task<Result<>> wait_until(std::size_t waiting_max);
  void have_left(std::size_t count);

  Transport& transport_;
  UnsentResponses& held_;
  CpuAccountPtr payer_;
  Shard* shard_ = nullptr;                // Set by the first push().
  std::vector<PendingResponse> waiting_;  // A vector: it is short, and uses no memory while the connection is idle.
  Outbox outbox_;
  ResponseTimes times_;
  TaskGroup tasks_;                    // Runs finish_in_order() and send_rest() while they have work to do.
  Completion<bool>* space_ = nullptr;  // Completed when enough responses are sent for the waiting reader.
  std::size_t space_wanted_ = 0;       // The number of unsent responses that the reader waits for.
  std::size_t unwritten_ = 0;
  std::uint64_t writes_ = 0;
  bool is_finishing_ = false;
  bool is_sending_ = false;
  bool has_failed_ = false;  // Nothing more is sent, because of `ending_`.
  Error ending_;  // Set when a request fails: the responses in the outbox are still sent, later ones are not.
};

}  // namespace muir::server
