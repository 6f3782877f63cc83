#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_text.h"

namespace muir::server {

// The entries of a map, `name:value,...`: as split_list, but what is empty at the end does not count, so that "a:1,"
// has one.
inline std::vector<std::string> split_map(std::string_view text) {
  std::vector<std::string> entries = split_list(text);
  while (!entries.empty() && entries.back().empty()) entries.pop_back();
  return entries;
}

}  // namespace muir::server
