#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>

#include "auth/sasl/password_verifier.h"

namespace muir::auth {

// Runs the password checks of one listener on threads of their own.  A call of a verifier cannot be interrupted and may
// never return, so nothing waits for these threads: they are detached, and refer only to memory that they co-own.  They
// exist only while there are checks.  Callers poll for the verdict, and may give up at any time.
// Used from every thread.
class PasswordChecks {
  struct Queue;
  struct Job;

 public:
  using Verify = std::function<PasswordVerdict(const UserPassword&)>;

  struct Limits {
    std::size_t threads_max = 8;
    std::size_t waiting_max = 512;  // Checks that no thread has begun.
  };

  // One check.  The destructor withdraws it if no thread has begun it.
  class Check {
   public:
    // The verdict is `unavailable` at once if the queue is full, or if no thread can be started.
    Check(PasswordChecks& checks, UserPassword login);
    Check(const Check&) = delete;
    Check& operator=(const Check&) = delete;
    ~Check();

    // Returns nothing until the check has ended.
    std::optional<PasswordVerdict> verdict() const;

   private:
    const std::shared_ptr<Queue> queue_;
    const std::shared_ptr<Job> job_;
  };

  // `verify` blocks, and owns all that it uses.
  PasswordChecks(Verify verify, Limits limits);

 private:
  static void work(const std::shared_ptr<Queue>& queue);

  const std::shared_ptr<Queue> queue_;
};

}  // namespace muir::auth
