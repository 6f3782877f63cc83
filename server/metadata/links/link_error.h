#pragma once

#include <string>

#include "wire/base/result.h"

namespace muir::server {

// The reason why an operation on a link has failed.
struct LinkError {
  std::string message;    // One or more sentences for the operator.
  bool is_final = false;  // A repetition would fail too.
};

template <class T = void>
using LinkResult = BasicResult<T, LinkError>;

}  // namespace muir::server
