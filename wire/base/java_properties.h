#pragma once

#include <string>
#include <vector>

#include "wire/base/result.h"

namespace muir {

// One key of a `.properties` file, with the line in which it begins.
struct PropertyLine {
  int number = 0;  // From 1.
  std::string key;
  std::string value;
};

// Reads the format of java.util.Properties from UTF-8.  Fails on a malformed escape.
BasicResult<std::vector<PropertyLine>, std::string> parse_java_properties(std::string_view text);

}  // namespace muir
