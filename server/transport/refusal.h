#pragma once

#include "wire/base/result.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// Returns the error for a request of this node that another node has rejected with `code`.  Its message is the name of
// the code and, for the usual mistakes in the setup of a cluster, what to do.
Error refusal_error(wire::ErrorCode code);

}  // namespace muir::server
