#pragma once

#include <string>
#include <utility>

#include "wire/base/result.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// Why a command that connects to a broker cannot start or continue, as a message for the user: it names the address,
// the request or the value.
struct ClientError {
  std::string message;
  wire::ErrorCode code = wire::ErrorCode::NONE;  // Why the cluster refused, if the function reports it.
};

template <class T = void>
using ClientResult = BasicResult<T, ClientError>;

inline ClientError client_error(std::string message, wire::ErrorCode code = wire::ErrorCode::NONE) {
  return {std::move(message), code};
}

// Returns the error "what: reason", with the reason from errno.
ClientError client_system_error(std::string what);

}  // namespace muir::server
