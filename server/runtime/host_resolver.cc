#include "server/runtime/host_resolver.h"

#include <algorithm>
#include <deque>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <pthread.h>

#include "server/runtime/host_lookup.h"
#include "server/runtime/printed_address.h"
#include "wire/base/process_singleton.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using Addresses = std::vector<sockaddr_storage>;

// Callers poll for their result.  So a thread that returns late needs neither them nor their shards.
constexpr milliseconds kPollIntervalMin{1};
constexpr milliseconds kPollIntervalMax{50};

std::ptrdiff_t position_in(const Addresses& addresses, const sockaddr_storage& address) {
  const auto text_of = [](const sockaddr_storage& one) { return printed_address(one); };
  return std::ranges::find(addresses, text_of(address), text_of) - addresses.begin();
}

}  // namespace

// The results of look-ups, and the names that wait for a thread.
class HostResolver::Names : public std::enable_shared_from_this<Names> {
 public:
  struct Status {
    ResolvedHost known;
    bool is_worth_waiting = false;
    bool lacks_thread = false;  // The caller has to call work().
  };

  Names(LookUp look_up, Settings settings) : look_up_(std::move(look_up)), settings_(settings) {}

  // Starts a look-up, unless one is in progress or the last result was recent at `asked_at`.
  Status find(const std::string& host, Instant asked_at) {
    const std::lock_guard lock(mutex_);
    if (by_host_.size() >= settings_.names_max && !by_host_.contains(host))
      std::erase_if(by_host_, [](const auto& entry) { return !entry.second.began; });
    Name& name = by_host_[host];
    if (name.ended && asked_at <= *name.ended + settings_.result_lifetime) return {name.known};
    const Instant now = std::chrono::steady_clock::now();
    bool lacks_thread = false;
    if (!name.began) {
      name.began = now;
      queue_.push_back(host);
      lacks_thread = !add_thread();
    }
    const bool is_worth_waiting = name.known.addresses.empty() || now < *name.began + settings_.refresh_wait;
    return {{name.known.addresses, false}, is_worth_waiting, lacks_thread};
  }

  void note_silent(const std::string& host, const sockaddr_storage& address) {
    const std::lock_guard lock(mutex_);
    const auto name = by_host_.find(host);
    if (name == by_host_.end()) return;
    Addresses& addresses = name->second.known.addresses;
    const auto silent = addresses.begin() + position_in(addresses, address);
    if (silent != addresses.end()) std::rotate(silent, silent + 1, addresses.end());
  }

  // Looks names up until none is waiting.
  void work() {
    std::unique_lock lock(mutex_);
    while (!queue_.empty()) {
      const std::string host = std::move(queue_.front());
      queue_.pop_front();
      lock.unlock();
      auto found = look_up_(host);
      lock.lock();
      store(by_host_[host], std::move(found));
    }
    --threads_;
  }

 private:
  struct Name {
    ResolvedHost known;
    std::optional<Instant> began;  // Of the look-up in progress.
    std::optional<Instant> ended;  // Of the last look-up.
  };

  // Returns false if no thread works on the queue, because the system refuses to start one.
  bool add_thread() {
    if (threads_ >= settings_.threads_max) return true;
    try {
      std::thread([self = shared_from_this()] {
        ::pthread_setname_np(::pthread_self(), "host-lookup");
        self->work();
      }).detach();
    } catch (const std::system_error&) {
      if (threads_ > 0) return true;
      ++threads_;
      return false;
    }
    ++threads_;
    return true;
  }

  // Addresses that were known before keep their order, which note_silent() may have changed.
  static void store(Name& name, std::optional<Addresses> found) {
    name.began.reset();
    name.ended = std::chrono::steady_clock::now();
    name.known.is_current = found.has_value();
    if (!found) return;
    const Addresses before = std::exchange(name.known.addresses, std::move(*found));
    const auto former_position = [&before](const sockaddr_storage& one) { return position_in(before, one); };
    const bool is_same_set = std::ranges::all_of(
        name.known.addresses, [&](const sockaddr_storage& one) { return former_position(one) < std::ssize(before); });
    if (is_same_set) std::ranges::sort(name.known.addresses, {}, former_position);
  }

  const LookUp look_up_;
  const Settings settings_;
  std::mutex mutex_;
  std::map<std::string, Name> by_host_;
  std::deque<std::string> queue_;
  std::size_t threads_ = 0;
};

HostResolver::HostResolver(LookUp look_up, Settings settings)
    : names_(std::make_shared<Names>(std::move(look_up), settings)) {}

HostResolver& HostResolver::of_process() {
  struct SystemResolver {
    HostResolver resolver{try_addresses_of, Settings{}};
  };
  return process_singleton<SystemResolver>().resolver;
}

Task<ResolvedHost> HostResolver::resolve(std::string host, Pool& pool, milliseconds timeout, const bool* is_aborted) {
  const Instant asked_at = std::chrono::steady_clock::now();
  const Clock& clock = Shard::current()->clock();
  const Instant deadline = clock.now() + timeout;
  const auto work = [this] {
    names_->work();
    return true;
  };
  for (milliseconds interval = kPollIntervalMin;; interval = std::min(2 * interval, kPollIntervalMax)) {
    Names::Status status = names_->find(host, asked_at);
    if (status.lacks_thread) {
      co_await pool.run(work);
      continue;
    }
    const bool must_end = deadline <= clock.now() || (is_aborted != nullptr && *is_aborted);
    if (!status.is_worth_waiting || must_end) co_return std::move(status.known);
    co_await sleep_until(clock.now() + interval);
  }
}

void HostResolver::note_silent(const std::string& host, const sockaddr_storage& address) {
  names_->note_silent(host, address);
}

}  // namespace muir::server
