#include "server/broker/links/state/state_follower.h"

#include <chrono>
#include <utility>

#include "server/broker/links/state/state_reader.h"
#include "server/broker/links/state/state_store.h"
#include "server/runtime/log.h"

namespace muir::server {

StateFollower::StateFollower(LinkContext& context, const std::string& link)
    : context_(context), store_(std::make_unique<StateStore>(context, link)), state_(store_->table()) {}

StateFollower::~StateFollower() = default;

Task<void> StateFollower::lock() {
  if (!std::exchange(is_locked_, true)) co_return;
  Completion<bool> granted;
  waiting_.push_back(&granted);
  co_await granted;
}

void StateFollower::unlock() {
  is_locked_ = !waiting_.empty();
  if (!is_locked_) return;
  Completion<bool>* const next = waiting_.front();
  waiting_.pop_front();
  next->complete(true);
}

// Idle connections stay open, so that the hold of a switch needs no new login.
std::uint64_t StateFollower::interrupt() {
  const std::uint64_t turn = ++turn_;
  if (pause_ != nullptr) {
    pause_->wake();
  } else if (is_reading_) {
    reader_->cancel();
  }
  return turn;
}

Task<LinkResult<>> StateFollower::load() {
  co_await lock();
  const auto loaded = co_await store_->load();
  unlock();
  co_return loaded;
}

void StateFollower::follow(LinkRecord link) {
  if (is_stopped_) return;
  if (const std::uint32_t scope = state_scope_of(link); std::exchange(scope_, scope) != scope) complete_at_.reset();
  following_.spawn("follow the state of a link", follow_in(interrupt(), std::move(link)));
}

Task<void> StateFollower::follow_in(std::uint64_t turn, LinkRecord link) {
  while (turn == turn_) {
    co_await lock();
    [[maybe_unused]] const auto done = co_await read(turn, link, false);  // problem() has the error.
    unlock();
    if (turn != turn_) break;
    Sleep pause(context_.shard().timers(), context_.shard().clock().now() + reader_->interval());
    pause_ = &pause;
    co_await pause;
    pause_ = nullptr;
  }
}

Task<LinkResult<>> StateFollower::read(std::uint64_t turn, const LinkRecord& link, bool is_final) {
  const LinkError interrupted{"The reading of groups and transactions was interrupted."};
  if (turn != turn_ || is_stopped_) co_return interrupted;
  if (!reader_ || !reader_->serves(link)) {
    if (reader_) reader_->cancel();
    reader_ = std::make_unique<StateReader>(context_, *store_, link);
  }
  const Instant began = context_.shard().clock().now();
  is_reading_ = true;
  auto done = co_await store_->flush();  // Unsaved changes must not accumulate.
  if (done) done = co_await reader_->read(is_final);
  is_reading_ = false;
  co_await YieldToLoop();  // The caller of cancel() returns first.
  if (turn != turn_) co_return interrupted;
  const auto saved = co_await store_->flush();
  if (turn != turn_) co_return interrupted;
  if (done) done = saved;
  if (done) complete_at_ = began;
  if (std::exchange(problem_, done.error().message) != done.error().message && !done)
    log_warn("Failed to copy groups and transactions", field("link", link.name), field("error", problem_));
  co_return done;
}

Task<LinkResult<>> StateFollower::freeze() {
  interrupt();
  co_await lock();
  const auto saved = co_await store_->flush();
  unlock();
  co_return saved;
}

Task<LinkResult<bool>> StateFollower::catch_up(LinkRecord link, const std::optional<std::set<std::string>>& ids) {
  const auto own_transactions = [&] {
    std::vector<TransactionMetadata> own;
    for (LinkedTransaction& one : ids ? state_.transactions() : std::vector<LinkedTransaction>()) {
      one.metadata.last_update_ms = 0;  // A description has its own time.
      if (ids->contains(one.id)) own.push_back(std::move(one.metadata));
    }
    return own;
  };
  const std::uint64_t turn = interrupt();
  co_await lock();
  const auto before = std::pair(store_->table().commits(!ids), own_transactions());
  const auto done = co_await read(turn, link, true);
  // Descriptions have the offsets of a transaction only when it is complete.
  const bool has_changed = std::pair(store_->table().commits(!ids), own_transactions()) != before ||
                           (!state_.has_exact_groups() && state_.has_prepared_commit());
  if (done) log_info("Caught up with groups and transactions", field("link", link.name), field("ms", lag_ms()));
  unlock();
  if (!done) co_return done.error();
  co_return has_changed;
}

Task<LinkResult<>> StateFollower::save(std::string name, std::string text) {
  co_await lock();
  const auto saved = co_await store_->save(name, text);
  unlock();
  co_return saved;
}

std::optional<std::string> StateFollower::document(const std::string& name) const {
  return store_->documents().find(name);
}

void StateFollower::stop() {
  is_stopped_ = true;
  store_->stop();
  interrupt();
}

Task<void> StateFollower::close() {
  stop();
  co_await following_.close();
  co_await lock();
  if (reader_) reader_->cancel();
  unlock();
}

std::int64_t StateFollower::lag_ms() const {
  if (!complete_at_) return -1;
  return std::chrono::duration_cast<std::chrono::milliseconds>(context_.shard().clock().now() - *complete_at_).count();
}

}  // namespace muir::server
