#include "storage/stores/cloud/aws_profiles.h"

#include <algorithm>
#include <cerrno>
#include <ranges>

#include <fmt/format.h>
#include <unistd.h>

#include "storage/stores/cloud/credential_service.h"
#include "wire/base/read_file.h"
#include "wire/base/text.h"

namespace muir::storage {
namespace {

// Returns the name of a section, with one space after the word `profile` or `services`, and without quotes.
std::string section_name(std::string_view line) {
  const std::string_view whole = trim(line.substr(1, line.find(']') - 1));
  const std::string_view kind = whole.substr(0, whole.find_first_of(" \t"));
  if (kind == whole || (kind != "profile" && kind != "services")) return std::string(whole);
  std::string_view name = trim(whole.substr(kind.size()));
  if (name.size() > 1 && name.front() == name.back() && (name.front() == '"' || name.front() == '\''))
    name = name.substr(1, name.size() - 2);
  return fmt::format("{} {}", kind, name);
}

std::string key_name(std::string_view text) {
  std::string name(trim(text));
  for (char& letter : name) letter = letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
  return name == "aws_security_token" ? "aws_session_token" : name;
}

// Returns a key of a value that consists of indented lines.
std::string nested_setting(std::string_view lines, std::string_view key) {
  for (const auto part : std::views::split(lines, '\n')) {
    const std::string_view line(part.begin(), part.end());
    const auto equals = line.find('=');
    if (equals != std::string_view::npos && key_name(line.substr(0, equals)) == key)
      return std::string(trim(line.substr(equals + 1)));
  }
  return "";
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
    const auto equals = line.find_first_of("=:");
    if (line[0] == '[' && line.find(']') != std::string_view::npos) {
      section = &sections[section_name(line)];
      value = nullptr;
    } else if (section != nullptr && equals != std::string_view::npos) {
      value = &(*section)[key_name(line.substr(0, equals))];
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
    const bool has_prefix = is_config_file && name.starts_with("profile ");
    if (is_config_file && !is_default && !has_prefix && !name.starts_with("services ")) continue;
    CloudFields& profile = profiles[has_prefix ? name.substr(name.find(' ') + 1) : name];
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

std::string aws_endpoint(const std::string& service) {
  if (equals_ignoring_case(aws_setting("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls"),
                           "true"))
    return "";
  auto read = read_aws_profiles();
  AwsProfiles profiles = read ? std::move(*read) : AwsProfiles();
  const CloudFields& profile = profiles[cloud_variable("AWS_PROFILE", "default")];
  const CloudFields& services = profiles["services " + field_of(profile, "services")];
  for (std::string url :
       {cloud_variable(service == "s3" ? "AWS_ENDPOINT_URL_S3" : "AWS_ENDPOINT_URL_STS"),
        cloud_variable("AWS_ENDPOINT_URL"), nested_setting(field_of(services, service), "endpoint_url"),
        field_of(profile, "endpoint_url"), nested_setting(field_of(profile, service), "endpoint_url")})
    if (!url.empty()) return url;
  return "";
}

}  // namespace muir::storage
