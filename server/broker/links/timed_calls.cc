#include "server/broker/links/timed_calls.h"

#include <optional>
#include <utility>

namespace muir::server {

struct TimedCalls::Wait {
  Sleep* sleep = nullptr;  // Null unless the caller waits.
  std::optional<LinkReply> reply;
};

Task<void> TimedCalls::finish(Task<LinkReply> call, std::shared_ptr<Wait> wait) {
  LinkReply reply = co_await call;
  wait->reply.emplace(std::move(reply));
  if (wait->sleep != nullptr) wait->sleep->wake();
}

Task<LinkReply> TimedCalls::run(TaskGroup& tasks, Task<LinkReply> call, Instant deadline, std::string peer) {
  if (is_stopped_) co_return stopped();
  const auto wait = std::make_shared<Wait>();
  tasks.spawn("call of a link", finish(std::move(call), wait));
  if (!wait->reply) {
    Sleep sleep(Shard::current()->timers(), deadline);
    wait->sleep = &sleep;
    const auto position = waits_.insert(waits_.end(), wait);
    co_await sleep;
    wait->sleep = nullptr;
    waits_.erase(position);
  }
  if (wait->reply) co_return std::move(*wait->reply);
  if (is_stopped_) co_return stopped();
  co_return LinkError{peer + " has not responded in time."};
}

void TimedCalls::stop() {
  is_stopped_ = true;
  while (!waits_.empty()) waits_.front()->sleep->wake();  // Each caller removes its entry.
}

}  // namespace muir::server
