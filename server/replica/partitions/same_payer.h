#pragma once

#include "server/runtime/cpu_account.h"

namespace muir::server {

// Keeps a coroutine at the expense of its own client while it waits for a turn of an AppendQueue.  A turn that ends
// resumes the next coroutine at once, which then runs on the account of another client.
//
//   const SamePayer payer;   // Before the turn, so that it ends after it.
//   const auto turn = co_await queue.turn();
//   payer.enter();
class SamePayer {
 public:
  SamePayer() = default;
  SamePayer(const SamePayer&) = delete;
  SamePayer& operator=(const SamePayer&) = delete;
  ~SamePayer() { enter(); }

  void enter() const { CpuAccount::enter(payer_); }

 private:
  const CpuAccountPtr payer_{CpuAccount::current()};
};

}  // namespace muir::server
