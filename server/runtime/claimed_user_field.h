#pragma once

#include <string_view>

#include "server/runtime/log.h"

namespace muir::server {

// Returns the field `user=NAME` for a name that an unauthenticated client has sent.  A long name is cut between two
// letters.  The log leaves out the field of an empty name.
inline LogField claimed_user_field(std::string_view name) {
  constexpr std::size_t kBytesMax = 100;
  if (name.size() <= kBytesMax) return name.empty() ? LogField{} : field("user", name);
  std::size_t end = kBytesMax;
  while (end > 0 && (name[end] & 0xc0) == 0x80) --end;
  return field("user", fmt::format("{}...", name.substr(0, end)));
}

}  // namespace muir::server
