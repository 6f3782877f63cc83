#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "server/config/files/properties.h"

namespace muir::server {

// A line of a properties file that has no effect, because a later line gives its key another value.
struct RepeatedKey {
  std::string key;
  int lost_line = 0;
  int later_line = 0;

  std::string to_string() const {
    return fmt::format("line {} has no effect, because line {} sets {} again", lost_line, later_line, key);
  }
};

// Returns nothing for a malformed file.
inline std::vector<RepeatedKey> find_repeated_keys(std::string_view text) {
  std::vector<RepeatedKey> repeated;
  const auto lines = parse_property_lines(text, TextEncoding::iso_8859_1);
  if (!lines) return repeated;
  std::map<std::string_view, const PropertyLine*> last;
  for (const PropertyLine& line : *lines) {
    const PropertyLine*& earlier = last[line.key];
    if (earlier != nullptr && earlier->value != line.value)
      repeated.push_back({line.key, earlier->number, line.number});
    earlier = &line;
  }
  return repeated;
}

}  // namespace muir::server
