#pragma once

#include <cstddef>
#include <memory>
#include <unordered_map>

#include <boost/intrusive/list.hpp>

#include "wire/base/task.h"

namespace muir::server {

class CpuOwner;
class Pool;
class Transport;

// The TLS handshakes of a shard that have not begun.  Of each tenant, and of the clients without one, only a few
// compete for the pool with those that have begun.  Otherwise the handshakes of a crowd would advance together, and all
// would miss their deadline. The oldest and the newest take turns: the oldest must not starve, but under overload it
// has no time left to finish. Owner: its shard.
class HandshakeQueue {
 public:
  // The next handshake of the same owner is chosen when a chosen place is destroyed.  Owner: the coroutine that waits.
  class Place : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
   public:
    // `owner` is null for a client without a tenant.
    Place(HandshakeQueue& queue, const CpuOwner* owner) : queue_(queue), owner_(owner) {}
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place();

    // Waits until the caller may run one step of its handshake.
    Task<void> wait();
    // Makes the wait end soon, in a later loop turn.  Call it when the connection is closed.
    void leave();

   private:
    friend class HandshakeQueue;
    HandshakeQueue& queue_;
    const CpuOwner* const owner_;
    Completion<bool> has_ended_;
    bool is_chosen_ = false;
  };

  // On a busy machine each hop between threads takes milliseconds, so the pool needs several steps at once.
  static constexpr std::size_t kChosenMax = 32;

  // `pool` runs the steps of the handshakes, and outlives them.
  explicit HandshakeQueue(Pool& pool, std::size_t chosen_max = kChosenMax) : pool_(pool), chosen_max_(chosen_max) {}

  Pool& pool() const { return pool_; }

 private:
  struct Line {
    boost::intrusive::list<Place, boost::intrusive::constant_time_size<false>> waiting;
    std::size_t chosen = 0;
    bool takes_newest = false;
  };

  void choose_next(const CpuOwner* owner);

  Pool& pool_;
  const std::size_t chosen_max_;
  std::unordered_map<const CpuOwner*, Line> lines_;  // Only those of the owners that have a chosen place.
};

// Makes a transport of tls_transport() wait in `queue`, which outlives its handshake.  Does nothing for any other.
void use_handshake_queue(Transport& transport, HandshakeQueue& queue);

// Makes the rest of the handshake of such a transport wait behind those of `owner` only.
void set_handshake_owner(Transport& transport, std::shared_ptr<const CpuOwner> owner);

}  // namespace muir::server
