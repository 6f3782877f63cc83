#pragma once

#include <coroutine>

#include "server/runtime/shard.h"

namespace muir::server {

// `co_await EndOfTurn()` resumes the coroutine when its shard has read all sockets and messages of this loop turn.
// Owner: the coroutine that awaits it, which is not destroyed meanwhile.
class EndOfTurn final : private TurnEnd {
 public:
  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> awaiter) {
    awaiter_ = awaiter;
    Shard::current()->at_turn_end(*this);
  }
  void await_resume() const noexcept {}

 private:
  void turn_ended() override { awaiter_.resume(); }

  std::coroutine_handle<> awaiter_;
};

}  // namespace muir::server
