#include "server/runtime/shard.h"

#include <algorithm>

#include <pthread.h>

#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/scheduling.h"
#include "storage/disk/open_files.h"

namespace muir::server {
namespace {

// Hooks may queue other hooks.  With three rounds, one turn writes the appends, wakes the requests that wait for them,
// and sends the responses.  Later hooks belong to the next turn.
constexpr int kTurnEndRounds = 3;

// A shard wakes the others from this load on, and after so much work for them in one turn.
constexpr int kSharedLoadPercentMax = 50;
constexpr std::chrono::milliseconds kSharedTimeMax{1};
constexpr std::size_t kSharedTurnsMax = 256;

// Thread names have at most 15 characters.
void name_thread(const std::string& name) { ::pthread_setname_np(::pthread_self(), name.substr(0, 15).c_str()); }

}  // namespace

thread_local Shard* Shard::current_ = nullptr;

Shard::Shard(ShardId id, std::string name, const Clock& clock)
    : id_(id), name_(std::move(name)), clock_(clock), timers_(clock.now()), load_(clock.now()) {}

Shard::~Shard() { CHECK(!thread_.joinable()); }

void Shard::start() {
  CHECK(!thread_.joinable());
  thread_ = std::thread([this] { loop(); });
}

void Shard::stop() {
  stopping_.store(true);
  sockets_.wake_up();
}

void Shard::join() {
  if (thread_.joinable()) thread_.join();
}

// The sender pushes and then reads is_asleep_.  The loop sets is_asleep_ and then reads the inbox.  So at least one of
// them sees the other.
void Shard::send(Message& message) {
  inbox_.push(message);
  Shard* const sender = current();
  if (sender == this) return;
  count_event(Event::messages_sent);
  if (!is_asleep_.load()) return;
  if (sender == nullptr) return wake_if_asleep();
  // A client whose CPU time is counted pays for the wake-up, so it happens now.
  if (CpuAccount::current() != nullptr && !(sender->serves_receivers_ && shares_threads_)) return wake_if_asleep();
  if (std::ranges::find(sender->to_wake_, this) == sender->to_wake_.end()) sender->to_wake_.push_back(this);
}

void Shard::wake_if_asleep() {
  if (inbox_.is_empty() || !is_asleep_.exchange(false)) return;
  count_event(Event::wakeups_sent);
  sockets_.wake_up();
}

void Shard::wake_receivers() {
  std::erase_if(to_wake_, [this](Shard* receiver) {
    const bool is_woken = !serves_receivers_ || !receiver->shares_threads_;
    if (is_woken) receiver->wake_if_asleep();
    return is_woken;
  });
}

// The receivers of their messages follow at the end, so each gets those of all the others in one turn.
void Shard::serve_receivers() {
  if (to_wake_.empty()) return;
  const Instant end = clock_.now() + kSharedTimeMax;
  for (std::size_t i = 0; i < to_wake_.size(); ++i) {
    Shard& receiver = *to_wake_[i];
    if (receiver.inbox_.is_empty()) continue;
    const Instant now = clock_.now();
    if (end < now || kSharedTurnsMax <= i || !try_turn_for(receiver, now)) receiver.wake_if_asleep();
  }
  to_wake_.clear();
}

// Timers, events of sockets and long work stay with the other shard's own thread.
bool Shard::try_turn_for(Shard& other, Instant now) {
  if (!serves_receivers_ || !other.has_little_load(now) || !other.is_asleep_.load()) return false;
  std::unique_lock lock(other.running_, std::try_to_lock);
  if (!lock || !other.is_asleep_.load()) return false;
  leave_thread();
  other.enter_thread();
  other.serves_receivers_ = true;
  other.inbox_.drain();
  other.run_hooks();
  other.wake_receivers();
  to_wake_.insert(to_wake_.end(), other.to_wake_.begin(), other.to_wake_.end());
  other.to_wake_.clear();
  const bool needs_own_thread = other.has_work() || other.sockets_.has_ready() || other.is_stopping() ||
                                other.timers_.next().value_or(Instant::max()) < other.sleeps_until_;
  other.leave_thread();
  lock.unlock();
  enter_thread();
  if (needs_own_thread && other.is_asleep_.exchange(false)) {
    count_event(Event::wakeups_sent);
    other.sockets_.wake_up();
  }
  return true;
}

bool Shard::has_little_load(Instant now) const {
  return shares_threads_ && load_.percent(now, is_asleep_.load()) < kSharedLoadPercentMax;
}

void Shard::enter_thread() {
  current_ = this;
  ShardMetrics::current = metrics_;
  storage::OpenFiles::set_for_this_thread(open_files_);
}

void Shard::leave_thread() {
  metrics_ = ShardMetrics::current;
  open_files_ = storage::OpenFiles::of_this_thread();
}

std::chrono::nanoseconds Shard::thread_time() const {
  timespec time{};
  ::clock_gettime(thread_clock_, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

void Shard::at_turn_end(TurnEnd& hook) {
  if (!hook.queued_.is_linked()) turn_ends_.push_back(hook);
}

void Shard::forget(TurnEnd& hook) { hook.queued_.unlink(); }

bool Shard::do_one_piece() {
  for (std::size_t i = 1; i <= pieces_.size(); ++i) {
    const std::size_t line = (last_line_ + i) % pieces_.size();
    if (pieces_[line].empty()) continue;
    last_line_ = line;
    YieldToLoop& oldest = pieces_[line].front();
    pieces_[line].pop_front();
    oldest.go_on();
    CpuAccount::leave();
    return true;
  }
  return false;
}

// Returns how many hooks have run.
std::size_t Shard::run_hooks() {
  std::size_t done = 0;
  for (int round = 0; round < kTurnEndRounds && !turn_ends_.empty(); ++round) {
    TurnEnds hooks;
    hooks.swap(turn_ends_);
    for (; !hooks.empty(); ++done) {
      TurnEnd& hook = hooks.front();
      hooks.pop_front();
      hook.turn_ended();
      CpuAccount::leave();
    }
    wake_receivers();
  }
  return done;
}

bool Shard::has_work() const {
  return !turn_ends_.empty() || !inbox_.is_empty() ||
         std::ranges::any_of(pieces_, [](const Pieces& line) { return !line.empty(); });
}

// Sleeps until a socket is ready, a message arrives, a timer is due, or `sleep_max` has passed.
void Shard::wait_for_events(std::optional<Instant::duration> sleep_max) {
  constexpr auto kNoSleep = Instant::duration::zero();
  if (sleep_max == kNoSleep || has_work()) return sockets_.wait(kNoSleep);
  const Instant now = clock_.now();
  sleeps_until_ = timers_.next().value_or(Instant::max());
  if (sleeps_until_ < Instant::max())
    sleep_max = std::min(sleeps_until_ - now, sleep_max.value_or(Instant::duration::max()));
  is_asleep_.store(true);
  leave_thread();
  sockets_.wait(inbox_.is_empty() ? sleep_max : kNoSleep, shares_threads_ ? &running_ : nullptr);
  enter_thread();
  is_asleep_.store(false);
  const Instant woken_at = clock_.now();
  load_.slept(woken_at - now);
  load_.update(woken_at);
}

// Returns whether the turn had work, or has left some.
bool Shard::take_turn(std::optional<Instant::duration> sleep_max) {
  wait_for_events(sleep_max);
  serves_receivers_ = shares_threads_ && has_little_load(clock_.now());
  if (ShardMetrics* const metrics = shard_metrics()) metrics->polled_at = clock_.now();
  std::size_t done = sockets_.resume_ready();
  done += inbox_.drain();
  const Instant now = clock_.now();
  load_.update(now);
  timers_.advance(now);
  wake_receivers();
  done += run_hooks();  // Responses to small requests do not wait for the piece.
  serve_receivers();
  if (do_one_piece()) {
    wake_receivers();
    done += 1 + run_hooks();
    serve_receivers();
  }
  return done > 0 || !inbox_.is_empty();
}

bool Shard::run_turn(Instant::duration sleep_max) {
  CHECK(!thread_.joinable() && !shares_threads_);
  Shard* const outer = std::exchange(current_, this);
  const bool is_busy = take_turn(sleep_max);
  current_ = outer;
  return is_busy;
}

void Shard::loop() {
  current_ = this;
  std::unique_lock lock(running_, std::defer_lock);
  if (shares_threads_) lock.lock();
  ::pthread_getcpuclockid(::pthread_self(), &thread_clock_);
  name_thread(name_);
  ask_for_short_slices();
  while (!stopping_ || tasks_.size() > 0) {
    take_turn(std::nullopt);
    count_event(Event::loop_turns);
    // Otherwise it would run until the next tick, and then wait just as long for a pool that shares its CPU.
    if (std::ranges::any_of(pieces_, [](const Pieces& line) { return !line.empty(); })) end_slice_if_over();
  }
  current_ = nullptr;
}

}  // namespace muir::server
