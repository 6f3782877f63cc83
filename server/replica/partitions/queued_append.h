#pragma once

#include <coroutine>
#include <utility>

#include "server/runtime/cpu_account.h"
#include "storage/log/producers/leader_append.h"

namespace muir::server {

// The result of an append to a partition.
struct AppendResult {
  Error error;
  // After an error only log_start_offset counts: the log's, or -1 where Kafka does not tell it.
  storage::AppendInfo info;
  // Why the records were refused, if the validator refused them: what the client is told (KIP-467).
  storage::RecordRejection rejection;
  // The arguments of await_committed() and await_flushed(); for a duplicate, those of the original.
  Offset end_offset() const { return info.last_offset + 1; }
  Epoch leader_epoch = kNoEpoch;  // In which the records were appended.
  // flush.messages asks for a sync before this may be acknowledged or become visible (ADR 067).
  bool awaits_flush = false;
};

// An append that waits in its partition for the end of the loop turn.  `co_await queued` waits until `result` is set.
// Owner: the request.  Between PartitionAppender::submit() and its end it stays at its address, and only the
// partition's shard uses it.
struct QueuedAppend {
  storage::LeaderAppend append;
  bool all_in_sync = false;  // acks=-1
  AppendResult result;

  bool await_ready() const noexcept { return has_ended; }
  void await_suspend(std::coroutine_handle<> handle) noexcept { awaiter = handle; }
  void await_resume() const noexcept {}

  // Resumes the request, which may destroy this object.
  void end() {
    has_ended = true;
    CpuAccount::enter(payer);
    if (awaiter) std::exchange(awaiter, {}).resume();
  }

  CpuAccountPtr payer;
  std::coroutine_handle<> awaiter;
  bool has_ended = false;
};

}  // namespace muir::server
