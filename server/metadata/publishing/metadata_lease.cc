#include "server/metadata/publishing/metadata_lease.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kLeaseCheckInterval{20};
constexpr std::chrono::milliseconds kRenewalPause{100};  // Limits the requests that clients can cause.
constexpr std::chrono::seconds kReadBackTimeout{10};

}  // namespace

Task<bool> MetadataLease::confirm(Instant time, Instant deadline) {
  const Clock& clock = Shard::current()->clock();
  const auto begin = [this] { return begin_renewal(); };
  while (!covers(time) && clock.now() < deadline) {
    co_await call(home_, begin);
    co_await sleep_until(clock.now() + kLeaseCheckInterval);
  }
  co_return covers(time);
}

// The renewal is a task of its own, because the controller may hang.
Task<void> MetadataLease::begin_renewal() {
  if (!is_stopped_ && !std::exchange(is_renewing_, true)) home_.tasks().spawn("renew the metadata lease", renew());
  co_return;
}

Task<void> MetadataLease::renew() {
  co_await pass_barrier();
  co_await sleep_until(home_.clock().now() + kRenewalPause);
  is_renewing_ = false;
}

Task<bool> MetadataLease::pass_barrier() {
  const std::uint64_t attempts_before = attempts_;
  const auto turn = co_await turns_.turn();
  if (is_stopped_) co_return false;
  if (attempts_ == attempts_before) {
    ++attempts_;
    has_last_passed_ = co_await commit_and_read_back();
  }
  co_return has_last_passed_;
}

// A deposed controller can still respond to a read, but cannot commit.  A block of producer ids is the one harmless
// record that a broker can make every controller write.
Task<bool> MetadataLease::commit_and_read_back() {
  const Clock& clock = home_.clock();
  const Instant began = clock.now();
  const auto block = co_await allocate_();
  if (!block) co_return false;
  const Instant deadline = clock.now() + kReadBackTimeout;
  while (published_->next_producer_id <= block->first) {
    co_await sleep_until(clock.now() + kLeaseCheckInterval);
    if (is_stopped_ || clock.now() > deadline) co_return false;
  }
  covered_ = began;
  co_return true;
}

}  // namespace muir::server
