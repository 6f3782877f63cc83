#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"
#include "wire/base/java_properties.h"

namespace muir::server {

// How the bytes of a file become letters.
enum class TextEncoding : std::uint8_t {
  iso_8859_1,  // What java.util.Properties reads from a stream: server.properties, client settings.
  utf_8,       // What Kafka's FileConfigProvider reads.
};

// Parses a `.properties` file as java.util.Properties does: `key=value`, `key: value` or `key value`; `#` and `!` begin
// a comment; a backslash at the end of a line joins the next, whose leading whitespace is dropped; \t \n \r \f \uXXXX
// and \<any> are escapes; a key given twice has its last value.  Keys and values are UTF-8, whatever the file is.
// Fails on a malformed \uXXXX, naming the line, and on a file in UTF-16, from which Java reads no key that Kafka knows.
ConfigResult<ConfigMap> parse_properties(std::string_view text, TextEncoding encoding = TextEncoding::iso_8859_1);

// Like parse_properties(), but returns the keys in the order of the file, and a repeated key each time.
ConfigResult<std::vector<PropertyLine>> parse_property_lines(std::string_view text, TextEncoding encoding);

// Sets `key=value`, as --override takes it, in `config`.
ConfigResult<> apply_override(ConfigMap& config, std::string_view override_text);

}  // namespace muir::server
