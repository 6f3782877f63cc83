#include "storage/stores/cloud/aws_profiles.h"

#include <algorithm>
#include <cerrno>

#include <fmt/format.h>
#include <unistd.h>

#include "storage/stores/cloud/credential_service.h"
#include "wire/base/read_file.h"
#include "wire/base/text.h"

namespace muir::storage {
namespace {

// Returns the name of a section, with one space after the word `profile`.
std::string section_name(std::string_view line) {
  const std::string_view name = trim(line.substr(1, line.find(']') - 1));
  const auto space = name.find_first_of(" \t");
  if (space == std::string_view::npos || name.substr(0, space) != "profile") return std::string(name);
  return fmt::format("profile {}", trim(name.substr(space)));
}

StoreResult<AwsProfiles> parse_sections(std::string_view text) {
  AwsProfiles sections;
  CloudFields* section = nullptr;
  std::string* value = nullptr;
  std::ptrdiff_t key_indent = 0;
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view whole = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(whole.size());
    if (!text.empty()) text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
    std::string_view line = trim(whole);
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    const std::ptrdiff_t indent = line.data() - whole.data();
    if (value != nullptr && indent > key_indent) {
      value->append("\n").append(line);
      continue;
    }
    for (const char* const comment : {" #", " ;", "\t#", "\t;"}) line = line.substr(0, line.find(comment));
    const auto equals = line.find('=');
    if (line[0] == '[' && line.find(']') != std::string_view::npos) {
      section = &sections[section_name(line)];
      value = nullptr;
    } else if (section != nullptr && equals != std::string_view::npos) {
      value = &(*section)[std::string(trim(line.substr(0, equals)))];
      *value = trim(line.substr(equals + 1));
      key_indent = indent;
    } else {
      return store_rejection(fmt::format("line {} is neither [PROFILE] nor KEY = VALUE in a profile", number));
    }
  }
  return sections;
}

}  // namespace

StoreResult<> parse_aws_profiles(std::string_view text, bool is_config_file, AwsProfiles& profiles) {
  if (is_utf_16(text)) return store_rejection("it is in UTF-16. Save it as UTF-8");
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  const auto sections = parse_sections(text);
  if (!sections) return sections.error();
  for (const auto& [name, fields] : *sections) {
    const bool is_default = name == "default" && !sections->contains("profile default");
    if (is_config_file && !is_default && !name.starts_with("profile ")) continue;
    CloudFields& profile = profiles[is_config_file ? name.substr(name.find(' ') + 1) : name];
    for (const auto& [key, value] : fields)
      if (!value.empty()) profile[key] = trim(value);
  }
  return {};
}

StoreResult<AwsProfiles> read_aws_profiles() {
  AwsProfiles profiles;
  for (const bool is_config_file : {true, false}) {
    std::string path = cloud_variable(is_config_file ? "AWS_CONFIG_FILE" : "AWS_SHARED_CREDENTIALS_FILE");
    const bool is_named = !path.empty();
    if (!is_named) path = is_config_file ? "~/.aws/config" : "~/.aws/credentials";
    if (path.starts_with("~/")) path = cloud_variable("HOME") + path.substr(1);
    const bool is_denied = is_named && ::access(path.c_str(), F_OK) != 0 && errno == EACCES;
    if (!is_denied && is_absent_file(path)) continue;
    const auto text = read_named_file(path, kCredentialTimeout);
    if (!text) return store_rejection(text.error().message);
    if (const auto parsed = parse_aws_profiles(*text, is_config_file, profiles); !parsed)
      return store_rejection(fmt::format("cannot read {}: {}", path, parsed.error().message));
  }
  return profiles;
}

std::string aws_setting(const char* variable, const std::string& key) {
  auto profiles = read_aws_profiles();
  return cloud_variable(variable, profiles ? field_of((*profiles)[cloud_variable("AWS_PROFILE", "default")], key) : "");
}

}  // namespace muir::storage
