#pragma once

#include <string>

#include "wire/base/result.h"

namespace muir::auth {

// Why a store, a rule or a setting of TLS is refused: a sentence for the operator.  It names files and aliases, never a
// password.
struct TlsError {
  std::string message;
};

template <class T = void>
using TlsResult = BasicResult<T, TlsError>;

// The last reason on OpenSSL's queue of this thread, "unknown reason" if there is none; the queue is empty afterwards.
std::string openssl_reason();

}  // namespace muir::auth
