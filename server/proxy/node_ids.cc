#include "server/proxy/node_ids.h"

#include <string>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "wire/base/java_integer.h"

namespace muir::server {

std::optional<std::int32_t> parse_plain_number(std::string_view text) {
  if (text.starts_with('-') || (text.size() > 1 && text.starts_with('0'))) return std::nullopt;
  return parse_number<std::int32_t>(text);
}

ConfigResult<NodeIds> NodeIds::parse(std::string_view text) {
  NodeIds list;
  for (const std::string& entry : split_list(text)) {
    const std::string_view range = entry;
    const std::size_t dash = range.find('-');
    const auto first = parse_plain_number(trim(range.substr(0, dash)));
    const auto last = dash == std::string_view::npos ? first : parse_plain_number(trim(range.substr(dash + 1)));
    if (!first || !last || *first > *last)
      return invalid_value(kKey, text, "Expected node ids and ascending ranges, such as 1-3,1001");
    for (std::int64_t next = *first; next <= *last; ++next) {
      const auto id = static_cast<std::int32_t>(next);
      if (list.ids_.size() == kCountMax) return invalid_value(kKey, text, fmt::format("More than {} ids", kCountMax));
      if (list.numbers_.number_of(id)) return invalid_value(kKey, text, fmt::format("The id {} occurs twice", id));
      list.ids_.push_back(id);
      list.numbers_.set(id, static_cast<std::int32_t>(list.ids_.size()));
    }
  }
  if (list.ids_.empty()) return invalid_value(kKey, text, "Expected at least one node id");
  return list;
}

}  // namespace muir::server
