#pragma once

#include <boost/intrusive/list.hpp>

#include "wire/base/task.h"

namespace muir::server {

class Transport;

// The TLS handshakes of a shard that have not begun.  Only one of them competes for the loop with those that have
// begun.  Otherwise the handshakes of a crowd would advance together, and all would miss their deadline.
// The oldest and the newest take turns: the oldest must not starve, but under overload it has no time left to finish.
// Owner: its shard.
class HandshakeQueue {
 public:
  // Owner: the coroutine that waits.
  class Place : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
   public:
    // Makes the wait end soon, in a later loop turn.  Call it when the connection is closed.
    void leave();

   private:
    friend class HandshakeQueue;
    Completion<bool> is_chosen_;
  };

  // Waits until the caller may run one step of its handshake.
  Task<void> wait(Place& place);

 private:
  void choose_next();

  boost::intrusive::list<Place, boost::intrusive::constant_time_size<false>> waiting_;
  bool has_chosen_ = false;  // One handshake has left the queue and waits for the loop.
  bool takes_newest_ = false;
};

// Makes a transport of tls_transport() wait in `queue`, which outlives its handshake.  Does nothing for any other.
void use_handshake_queue(Transport& transport, HandshakeQueue& queue);

}  // namespace muir::server
