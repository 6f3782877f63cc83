#include "server/runtime/stop_together.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <list>
#include <thread>

#include "wire/base/task.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kTaskCountInterval{1};

// Keeps the loop of one shard running, by a task that ends at release().
class LoopHold final : Message {
 public:
  explicit LoopHold(Shard& shard) : shard_(shard) {
    run_there([this] { shard_.tasks().spawn("wait for the other shards", hold()); });
  }

  bool is_only_task() {
    std::size_t tasks = 0;
    run_there([this, &tasks] { tasks = shard_.tasks().size(); });
    return tasks == 1;
  }

  void release() {
    run_there([this] { released_.complete(true); });
  }

 private:
  Task<void> hold() {
    Completion<bool>& released = released_;
    const bool is_released = co_await released;
    CHECK(is_released);
  }

  // Blocks until the shard has run the step.
  void run_there(std::function<void()> step) {
    step_ = std::packaged_task<void()>(std::move(step));
    const std::future<void> done = step_.get_future();
    shard_.send(*this);
    done.wait();
  }

  void run() override {
    std::packaged_task<void()> step = std::move(step_);  // The caller may store the next step before this one returns.
    step();
  }

  Shard& shard_;
  std::packaged_task<void()> step_;
  Completion<bool> released_;
};

}  // namespace

void stop_together(std::span<Shard* const> shards) {
  std::list<LoopHold> holds;
  for (Shard* shard : shards) holds.emplace_back(*shard);
  for (Shard* shard : shards) shard->stop();
  // The second round sees a task that was spawned, during the first, on a shard that was already counted.
  const auto are_idle = [&holds] { return std::ranges::all_of(holds, &LoopHold::is_only_task); };
  for (int idle_rounds = 0; idle_rounds < 2;) {
    idle_rounds = are_idle() ? idle_rounds + 1 : 0;
    if (idle_rounds == 0) std::this_thread::sleep_for(kTaskCountInterval);
  }
  for (LoopHold& hold : holds) hold.release();
  for (Shard* shard : shards) shard->join();
}

}  // namespace muir::server
