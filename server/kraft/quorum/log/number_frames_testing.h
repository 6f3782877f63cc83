#pragma once

#include <charconv>
#include <string>

#include "wire/base/bytes.h"

// For tests: records of the metadata log that are numbers.
namespace muir::server {

inline OwnedBytes frame_of(int number) {
  const std::string text = std::to_string(number);
  const ByteView bytes = as_bytes(text);
  return {bytes.begin(), bytes.end()};
}

inline int number_of(ByteView frame) {
  int number = 0;
  const auto text = as_text(frame);
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace muir::server
