#pragma once

#include <map>
#include <string>
#include <string_view>

#include "server/config/files/config_error.h"

namespace muir::server {

// Environment variables by name.
using Environment = ConfigMap;

// Returns the value of a variable, or `otherwise` if it is not set or empty.
std::string value_of(const Environment& environment, std::string_view variable, std::string_view otherwise = {});

// Lines of server.properties that environment variables make, and which variable has made each key.
class VariableLines {
 public:
  // Adds `key=value` as a line of the file: a backslash in either escapes, and the last line of a key counts.  Fails,
  // naming the variable, if that is no line of a properties file.
  ConfigResult<> add(const std::string& variable, std::string_view key, std::string_view value);

  // The same for a value that is to be read as it is, whatever letters it has.
  ConfigResult<> add_literal(const std::string& variable, std::string_view key, std::string_view value);

  const std::string& text() const { return text_; }

  // Returns a message about settings with the variable behind each key that it names: "num.partitions
  // (KAFKA_NUM_PARTITIONS)".
  std::string name_variables(std::string_view message) const;

 private:
  std::string text_;
  std::map<std::string, std::string, std::less<>> variable_of_key_;
};

}  // namespace muir::server
