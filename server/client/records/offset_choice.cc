#include "server/client/records/offset_choice.h"

#include <charconv>
#include <string>

namespace muir::server {

ClientResult<OffsetChoice> OffsetChoice::parse(std::string_view text) {
  using enum Kind;
  if (text == "beginning") return OffsetChoice{beginning, 0};
  if (text == "end") return OffsetChoice{end, 0};
  if (text == "stored") return OffsetChoice{stored, 0};
  OffsetChoice choice{offset, 0};
  std::string_view digits = text;
  if (digits.starts_with("s@")) {
    choice.kind = timestamp;
    digits.remove_prefix(2);
  } else if (digits.starts_with('-')) {
    choice.kind = before_end;
    digits.remove_prefix(1);
  }
  const char* const last = digits.data() + digits.size();
  const auto read = std::from_chars(digits.begin(), last, choice.value);
  if (digits.empty() || read.ptr != last || read.ec != std::errc() || choice.value < 0) {
    return client_error("invalid offset \"" + std::string(text) +
                        "\": use beginning, end, stored, OFFSET, -COUNT or s@MILLISECONDS");
  }
  return choice;
}

}  // namespace muir::server
