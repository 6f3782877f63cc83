#pragma once

#include <string_view>

namespace muir::server {

// Calls `visit(id, value)` for the entries of a sorted map whose ids begin with `prefix`.  It visits no others.
template <class Map, class Visit>
void for_each_with_prefix(const Map& map, std::string_view prefix, const Visit& visit) {
  for (auto at = map.lower_bound(prefix); at != map.end() && at->first.starts_with(prefix); ++at)
    visit(at->first, at->second);
}

}  // namespace muir::server
