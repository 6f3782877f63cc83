#pragma once

#include <atomic>
#include <cstddef>

#include "server/runtime/cpu_account.h"

namespace muir::server {

// Work to run once on another shard.  It is part of the frame of the coroutine that waits for it, so sending it
// allocates no memory.  It must stay there until it has run.
class Message {
 public:
  virtual void run() = 0;

 protected:
  ~Message() = default;

 private:
  friend class Mailbox;
  Message* next_ = nullptr;
};

// The messages from other threads to one shard: any number of producers, one consumer, no lock.  Messages of one
// producer run in the order in which they were sent.  The mailbox itself has no limit: each message is a waiting
// coroutine or a pool job, and the number of requests in progress limits those.
class Mailbox {
 public:
  // Adds a message.  May be called from any thread.
  void push(Message& message) {
    Message* head = head_.load(std::memory_order_relaxed);
    do {
      message.next_ = head;
    } while (!head_.compare_exchange_weak(head, &message, std::memory_order_seq_cst, std::memory_order_relaxed));
  }

  // Runs all messages sent so far, oldest first, and returns how many.  Called only by the receiving shard.
  std::size_t drain() {
    Message* newest = head_.exchange(nullptr, std::memory_order_acquire);
    Message* oldest = nullptr;
    while (newest != nullptr) {
      Message* next = newest->next_;
      newest->next_ = oldest;
      oldest = newest;
      newest = next;
    }
    std::size_t count = 0;
    while (oldest != nullptr) {
      Message& message = *oldest;
      oldest = message.next_;  // Read it first: run() may destroy the frame that holds the message.
      message.run();
      CpuAccount::leave();
      ++count;
    }
    return count;
  }

  // This and push() are sequentially consistent, so that a loop does not fall asleep beside a message (shard.cc).
  bool is_empty() const { return head_.load() == nullptr; }

 private:
  alignas(64) std::atomic<Message*> head_{nullptr};
};

}  // namespace muir::server
