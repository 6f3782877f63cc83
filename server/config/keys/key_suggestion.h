#pragma once

#include <string>
#include <string_view>

namespace muir::server {

// Names the broker's key that `unknown` may be a misspelling of: " (did you mean log.dirs?)".  Empty if there is none.
std::string suggest_broker_key(std::string_view unknown);

}  // namespace muir::server
