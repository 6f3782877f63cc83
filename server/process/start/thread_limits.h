#pragma once

#include <string>

namespace muir::server {

// Returns the error message for a thread that the system refused to create: the limits that may be the cause, and how
// to raise them.
std::string too_few_threads();

}  // namespace muir::server
