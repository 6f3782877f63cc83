#pragma once

#include <string>

#include "wire/base/result.h"

namespace muir::server {

// The reason why an operation on a link has failed.
struct LinkError {
  std::string message;           // One or more sentences for the operator.
  bool is_final = false;         // A repetition would fail too.
  bool is_invalid_call = false;  // The response has INVALID_CONFIG: the node knows links, and has authorized the call.
  bool is_unsupported = false;   // The node does not know the call.
};

template <class T = void>
using LinkResult = BasicResult<T, LinkError>;

}  // namespace muir::server
