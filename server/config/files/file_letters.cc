#include "server/config/files/file_letters.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr std::string_view kEncodingKey = "muir.properties.encoding";
constexpr std::string_view kDirectoryKeys[] = {"log.dirs", "log.dir", "metadata.log.dir", "cordoned.log.dirs"};
// U+FEFF, and the three letters that its bytes are in ISO 8859-1.
constexpr std::string_view kByteOrderMarks[] = {"\xef\xbb\xbf", "\xc3\xaf\xc2\xbb\xc2\xbf"};

const std::string* find(const ConfigMap& keys, std::string_view key) {
  const auto at = keys.find(key);
  return at == keys.end() ? nullptr : &at->second;
}

}  // namespace

bool has_other_letters(std::string_view text) {
  return std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
}

bool wants_utf_8(const ConfigMap& keys) {
  const std::string* encoding = find(keys, kEncodingKey);
  return encoding != nullptr && to_upper(trim(*encoding)) == "UTF-8";
}

ConfigResult<> choose_directories(ConfigMap& keys, const ConfigMap& as_utf_8,
                                  const std::function<bool(const std::string& directory)>& is_formatted,
                                  std::vector<std::string>& warnings) {
  for (const std::string_view key : kDirectoryKeys) {
    const std::string *kafkas = find(keys, key), *released = find(as_utf_8, key);
    if (kafkas == nullptr || released == nullptr || *kafkas == *released) continue;
    std::vector<std::string> directories = split_list(*kafkas);
    const std::vector<std::string> others = split_list(*released);
    for (std::size_t i = 0; i < directories.size() && i < others.size(); ++i) {
      if (directories[i] == others[i] || !is_formatted(others[i])) continue;
      if (is_formatted(directories[i]))
        return invalid_config(fmt::format(
            "{} can be read as {} (ISO 8859-1, as in Kafka) or as {} (UTF-8), and both are formatted: write "
            "the non-ASCII characters of the one that has your data as \\uXXXX",
            key, directories[i], others[i]));
      warnings.push_back(
          fmt::format("{} was read as {}, because this log directory exists. Kafka would read it as {}: write its "
                      "non-ASCII characters as \\uXXXX, so that both use the same directory",
                      key, others[i], directories[i]));
      directories[i] = others[i];
      keys[std::string(key)] = join(directories, ",");
    }
  }
  return {};
}

void warn_of_other_letters(const std::string& file, const ConfigMap& keys, const ConfigMap& as_utf_8,
                           std::vector<std::string>& warnings) {
  std::vector<std::string> named;
  for (const auto& [key, value] : keys) {
    if (std::ranges::any_of(kByteOrderMarks, [&](std::string_view mark) { return key.starts_with(mark); })) continue;
    const std::string* other = find(as_utf_8, key);
    if (other == nullptr || *other != value) named.push_back(key);
  }
  if (named.empty()) return;
  warnings.push_back(fmt::format(
      "{} has non-ASCII characters in {}. They were read as ISO 8859-1, as in Kafka, which is wrong if the file is "
      "UTF-8: write them as \\uXXXX, or set {}=UTF-8",
      file, join(named, ", "), kEncodingKey));
}

ConfigResult<> check_byte_order_mark(ConfigMap& keys) {
  for (const std::string_view mark : kByteOrderMarks) {
    const auto first = keys.lower_bound(mark);
    if (first == keys.end() || !first->first.starts_with(mark)) continue;
    const std::string_view key = std::string_view(first->first).substr(mark.size());
    if (!key.empty() && key.front() != '#' && key.front() != '!')
      return invalid_config(fmt::format(
          "the file begins with a byte-order mark, which Kafka reads as a part of its first key, {}: save it "
          "as UTF-8 without one (\"without BOM\")",
          key));
    keys.erase(first);
  }
  return {};
}

}  // namespace muir::server
