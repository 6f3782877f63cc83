#include "server/handlers/steps/listing_turn.h"

#include <map>
#include <optional>

#include "server/runtime/shard.h"
#include "storage/log/files/append_queue.h"

namespace muir::server {
namespace {

// The place of one request in the queue of its tenant.  A queue exists only while it has requests.
class ListingPlace {
 public:
  explicit ListingPlace(const Tenant* tenant) : entry_(queues().try_emplace(tenant).first) {
    ++entry_->second.requests;
  }
  ListingPlace(const ListingPlace&) = delete;
  ListingPlace& operator=(const ListingPlace&) = delete;
  ~ListingPlace() {
    turn_.reset();
    if (--entry_->second.requests == 0) queues().erase(entry_);
  }

  // The previous request resumes this one in its destructor, and with its own CPU account.
  Task<void> wait() {
    YieldToLoop in_own_turn;
    const bool must_wait = entry_->second.order.is_taken();
    auto turn = co_await entry_->second.order.turn();
    turn_.emplace(std::move(turn));
    if (must_wait) co_await in_own_turn;
  }

 private:
  struct Queue {
    storage::AppendQueue order;
    std::size_t requests = 0;
  };
  using Queues = std::map<const Tenant*, Queue>;

  static Queues& queues() { return Shard::current()->local<Queues>(); }

  const Queues::iterator entry_;
  std::optional<storage::AppendQueue::Turn> turn_;
};

}  // namespace

Task<void> take_listing_turn(RequestContext& ctx) {
  if (ctx.verdicts != nullptr) co_return;  // A slow remote authorizer would delay the clients whose verdicts are known.
  const auto place = std::make_shared<ListingPlace>(ctx.session().tenant);
  ctx.keep_alive(place);
  co_await place->wait();
}

}  // namespace muir::server
