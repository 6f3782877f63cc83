#include "server/config/files/properties.h"

#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

// The UTF-8 of text whose bytes are the first 256 code points.
std::string from_iso_8859_1(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) append_utf8(out, static_cast<unsigned char>(c));
  return out;
}

}  // namespace

ConfigResult<std::vector<PropertyLine>> parse_property_lines(std::string_view text, TextEncoding encoding) {
  if (is_utf_16(text))
    return invalid_config(
        "the file is saved as UTF-16, in which Kafka finds no settings: save it as plain text (ASCII)");
  const std::string decoded = encoding == TextEncoding::iso_8859_1 ? from_iso_8859_1(text) : std::string(text);
  auto properties = parse_java_properties(decoded);
  if (!properties) return invalid_config(properties.error());
  return std::move(*properties);
}

ConfigResult<ConfigMap> parse_properties(std::string_view text, TextEncoding encoding) {
  auto lines = parse_property_lines(text, encoding);
  if (!lines) return lines.error();
  ConfigMap config;
  for (PropertyLine& line : *lines) config[std::move(line.key)] = std::move(line.value);
  return config;
}

ConfigResult<> apply_override(ConfigMap& config, std::string_view override_text) {
  const auto equals = override_text.find('=');
  if (equals == std::string_view::npos || trim(override_text.substr(0, equals)).empty())
    return invalid_config(fmt::format("--override {} is not key=value", override_text));
  config[std::string(trim(override_text.substr(0, equals)))] = std::string(trim(override_text.substr(equals + 1)));
  return {};
}

}  // namespace muir::server
