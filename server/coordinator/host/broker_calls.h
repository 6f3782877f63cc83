#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "server/transport/node_clients.h"
#include "wire/base/task_group.h"

namespace muir::server {

// Sends calls of one kind to other brokers.  A broker serves one request of a connection at a time, and may wait for
// replicas before it responds.  So the calls that arrive during a request are sent together in the next one.
//
// A `Call` has its arguments and a place for its result, and these functions:
//   key()                                             calls with equal keys are not sent in one request
//   fail()                                            sets the result of a call without a response
//   static Task<bool> exchange(client, calls, timeout)  sends one request, sets the results; false without a response
//
// Owner: one shard.  Bound: each caller waits for its call.
template <class Call>
class BrokerCalls {
 public:
  BrokerCalls(NodeDialer dialer, std::chrono::milliseconds timeout) : clients_(std::move(dialer)), timeout_(timeout) {}

  // Returns when `call` has its result.  Never repeats it.
  Task<void> send(NodeAddress address, Call& call) {
    Waiting waiting{&call};
    Queue& queue = queues_[address.to_string()];
    queue.address = std::move(address);
    queue.waiting.push_back(&waiting);
    if (!queue.is_sending) sending_.spawn("calls to a broker", drain(queue));
    co_await waiting.done;
  }

  // Fails the calls in progress to brokers that are not among `alive`, so that they do not wait for their time-out.
  void keep_only(const std::vector<NodeAddress>& alive) {
    for (const auto& [text, queue] : queues_) {
      if (std::ranges::find(alive, queue.address) == alive.end()) clients_.of(queue.address).disconnect();
    }
  }

  // Fails all calls, also later ones.
  void stop() { clients_.close(); }
  Task<void> close() { return sending_.close(); }

 private:
  static constexpr std::size_t kCallsPerRequestMax = 1000;

  struct Waiting {
    Call* call;
    Completion<bool> done;
  };
  struct Queue {
    NodeAddress address;
    std::deque<Waiting*> waiting;
    bool is_sending = false;
  };

  static std::vector<Waiting*> take_batch(Queue& queue) {
    std::vector<Waiting*> batch;
    std::set<decltype(std::declval<Call>().key())> keys;
    for (Waiting* const waiting : std::exchange(queue.waiting, {})) {
      if (batch.size() < kCallsPerRequestMax && keys.insert(waiting->call->key()).second) {
        batch.push_back(waiting);
      } else {
        queue.waiting.push_back(waiting);
      }
    }
    return batch;
  }

  Task<void> drain(Queue& queue) {
    queue.is_sending = true;
    while (!queue.waiting.empty()) {
      std::vector<Waiting*> batch = take_batch(queue);
      std::vector<Call*> calls;
      calls.reserve(batch.size());
      for (Waiting* const waiting : batch) calls.push_back(waiting->call);
      const bool has_response = co_await Call::exchange(clients_.of(queue.address), calls, timeout_);
      if (!has_response) {
        // The calls that wait fail too: another broker may be responsible for them by now.
        for (Waiting* const waiting : std::exchange(queue.waiting, {})) batch.push_back(waiting);
        for (Waiting* const waiting : batch) waiting->call->fail();
      }
      for (Waiting* const waiting : batch) waiting->done.complete(true);
    }
    queue.is_sending = false;
  }

  NodeClients clients_;
  const std::chrono::milliseconds timeout_;
  std::map<std::string, Queue> queues_;
  TaskGroup sending_;
};

}  // namespace muir::server
