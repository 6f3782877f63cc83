#include "server/config/files/settings_file.h"

#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_providers.h"
#include "server/config/files/file_letters.h"
#include "server/config/files/properties.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

bool is_formatted(const std::string& directory) {
  std::error_code ignored;
  return std::filesystem::exists(std::filesystem::path(directory) / "meta.properties", ignored);
}

ConfigResult<ConfigMap> read_keys(std::string_view text, TextEncoding encoding,
                                  const std::vector<std::string>& overrides) {
  auto keys = parse_properties(text, encoding);
  if (!keys) return keys.error();
  return with_overrides(std::move(*keys), overrides);
}

// `given` has the letters of ISO 8859-1.
ConfigResult<> choose_reading(const std::string& source, const ConfigMap& as_utf_8, GivenSettings& given) {
  if (wants_utf_8(given.keys)) {
    given.keys = as_utf_8;
  } else {
    const auto chosen = choose_directories(given.keys, as_utf_8, is_formatted, given.warnings);
    if (!chosen) return chosen;
    warn_of_other_letters(source, given.keys, as_utf_8, given.warnings);
  }
  return check_byte_order_mark(given.keys);
}

}  // namespace

ConfigResult<GivenSettings> read_settings_text(const std::string& source, const std::string& text,
                                               const std::vector<std::string>& overrides, const ConfigMap* fallback) {
  auto keys = read_keys(text, TextEncoding::iso_8859_1, overrides);
  if (!keys) return keys.error();
  GivenSettings given{std::move(*keys), {}};
  if (has_other_letters(text)) {
    const auto as_utf_8 = read_keys(text, TextEncoding::utf_8, overrides);
    if (!as_utf_8) return as_utf_8.error();
    const auto chosen = choose_reading(source, *as_utf_8, given);
    if (!chosen) return chosen.error();
  }
  // Only now: a secret may come from a pipe, which can be read once.
  const auto resolved = resolve_variables(given.keys, process_sources(), fallback);
  if (!resolved) return resolved.error();
  return given;
}

ConfigResult<ConfigMap> with_overrides(ConfigMap keys, const std::vector<std::string>& overrides) {
  for (const std::string& override_text : overrides) {
    const auto applied = apply_override(keys, override_text);
    if (!applied) return applied.error();
  }
  return keys;
}

ConfigResult<GivenSettings> read_settings_file(const std::string& file, const std::vector<std::string>& overrides) {
  const auto text = read_named_file(file);
  if (!text) return invalid_config(text.error().message);
  auto given = read_settings_text(file, *text, overrides);
  if (!given) return invalid_config(fmt::format("{}: {}", file, given.error().message));
  return given;
}

}  // namespace muir::server
