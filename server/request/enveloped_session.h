#pragma once

#include "server/request/session.h"

namespace muir::server {

// The session of a client whose request has arrived in an Envelope.  Every session with `is_forwarded` is one.
struct EnvelopedSession : Session {
  EnvelopedSession() { is_forwarded = true; }

  bool must_be_sent_again = false;  // This controller was not the active one when it got to the request.
};

}  // namespace muir::server
