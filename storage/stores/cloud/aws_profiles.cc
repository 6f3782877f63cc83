#include "storage/stores/cloud/aws_profiles.h"

#include <algorithm>

#include <unistd.h>

#include "storage/stores/cloud/credential_service.h"
#include "wire/base/read_file.h"
#include "wire/base/text.h"

namespace muir::storage {
namespace {

// Returns null for a section that is no profile.
CloudFields* profile_of_section(std::string_view line, bool is_config_file, AwsProfiles& profiles) {
  constexpr std::string_view kWord = "profile ";
  std::string_view name = trim(line.substr(1, line.find(']') - 1));
  if (is_config_file && name != "default") {
    if (!name.starts_with(kWord)) return nullptr;
    name = trim(name.substr(kWord.size()));
  }
  return &profiles[std::string(name)];
}

}  // namespace

void parse_aws_profiles(std::string_view text, bool is_config_file, AwsProfiles& profiles) {
  CloudFields* profile = nullptr;
  bool is_nested = false;  // Indented lines after `s3 =` belong to that key.
  while (!text.empty()) {
    const std::string_view whole = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(whole.size() + 1, text.size()));
    const std::string_view line = trim(whole.substr(0, std::min(whole.find(" #"), whole.find(" ;"))));
    if (line.empty() || line[0] == '#' || line[0] == ';' || (is_nested && whole[0] != line[0])) continue;
    const auto equals = line.find('=');
    is_nested = equals == line.size() - 1;
    if (line[0] == '[')
      profile = profile_of_section(line, is_config_file, profiles);
    else if (profile != nullptr && equals != std::string_view::npos && !is_nested)
      (*profile)[std::string(trim(line.substr(0, equals)))] = trim(line.substr(equals + 1));
  }
}

StoreResult<AwsProfiles> read_aws_profiles() {
  AwsProfiles profiles;
  const std::string folder = cloud_variable("HOME") + "/.aws/";
  for (const bool is_config_file : {true, false}) {
    const std::string path = is_config_file ? cloud_variable("AWS_CONFIG_FILE", folder + "config")
                                            : cloud_variable("AWS_SHARED_CREDENTIALS_FILE", folder + "credentials");
    if (::access(path.c_str(), F_OK) != 0) continue;
    const auto text = read_named_file(path, kCredentialTimeout);
    if (!text) return store_rejection(text.error().message);
    parse_aws_profiles(*text, is_config_file, profiles);
  }
  return profiles;
}

}  // namespace muir::storage
