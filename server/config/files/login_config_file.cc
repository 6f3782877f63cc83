#include "server/config/files/login_config_file.h"

#include <cstdlib>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "server/config/files/config_text.h"
#include "wire/base/read_file.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

constexpr std::string_view kProperty = "java.security.auth.login.config";

// `=FILE` tells a JVM to read no other file besides; a URL is a path too.
std::string path_of(std::string_view named) {
  for (const std::string_view prefix : {"=", "file://", "file:"})
    if (named.starts_with(prefix)) named.remove_prefix(prefix.size());
  return std::string(named);
}

}  // namespace

ConfigMap jvm_properties(std::string_view options) {
  constexpr std::string_view kBlanks = " \t\r\n";
  ConfigMap properties;
  for (;;) {
    const auto begin = options.find_first_not_of(kBlanks);
    if (begin == std::string_view::npos) return properties;
    options.remove_prefix(begin);
    std::string_view option = options.substr(0, options.find_first_of(kBlanks));
    options.remove_prefix(option.size());
    if (!option.starts_with("-D")) continue;
    option.remove_prefix(2);
    const auto equals = option.find('=');
    properties[std::string(option.substr(0, equals))] =
        equals == std::string_view::npos ? "" : std::string(option.substr(equals + 1));
  }
}

std::string jvm_options_of_process() {
  std::string options;
  for (const char* const variable :
       {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_JMX_OPTS",
        "KAFKA_LOG4J_OPTS", "KAFKA_OPTS", "EXTRA_ARGS", "_JAVA_OPTIONS"})
    if (const char* const value = std::getenv(variable)) options.append(value).append(" ");
  return options;
}

void adopt_kerberos_file() {
  const ConfigMap properties = jvm_properties(jvm_options_of_process());
  const auto named = properties.find("java.security.krb5.conf");
  if (named != properties.end() && ::access(named->second.c_str(), R_OK) == 0)
    ::setenv("KRB5_CONFIG", named->second.c_str(), 0);
}

LoginConfigFile::LoginConfigFile(std::string_view kafka_opts) {
  const ConfigMap properties = jvm_properties(kafka_opts);
  const auto named = properties.find(kProperty);
  if (named == properties.end()) return;
  path_ = path_of(named->second);
  const auto text = read_named_file(path_);
  if (!text) {
    problem_ = text.error().message;
    return;
  }
  if (is_utf_16(*text)) {
    problem_ = fmt::format("{} is saved as UTF-16: save it as UTF-8", path_);
    return;
  }
  if (wire::replace_invalid_utf8(*text) != *text)
    warning_ = fmt::format("{} is not UTF-8: as in Java, each invalid character was read as U+FFFD", path_);
  has_byte_order_mark_ = text->starts_with("\xef\xbb\xbf");
  auto parsed = auth::JaasFile::parse(*text, [&properties](const std::string& name) {
    const auto at = properties.find(name);
    return at == properties.end() ? std::nullopt : std::optional(at->second);
  });
  if (parsed)
    file_ = std::move(*parsed);
  else
    problem_ = fmt::format("{} is not a valid JAAS file, {}{}", path_, parsed.error(), hint());
}

const LoginConfigFile& LoginConfigFile::of_process() {
  static const LoginConfigFile file(jvm_options_of_process());
  return file;
}

ConfigResult<std::optional<auth::JaasEntry>> LoginConfigFile::find(const std::vector<std::string>& sections,
                                                                   auth::JaasEntry::Module module) const {
  if (path_.empty()) return std::optional<auth::JaasEntry>();
  if (!problem_.empty()) return invalid_config(fmt::format("{} (KAFKA_OPTS, {})", problem_, kProperty));
  for (const std::string& section : sections)
    if (file_.has_section(section)) return file_.find(section, module);
  return invalid_config(
      fmt::format("Could not find a '{}' entry in the JAAS configuration. System property '{}' is {}{}",
                  join(sections, "' or '"), kProperty, path_, hint()));
}

std::vector<std::string> LoginConfigFile::unknown_modules(const std::vector<std::string>& sections) const {
  for (const std::string& section : sections)
    if (file_.has_section(section)) return file_.unknown_modules(section);
  return {};
}

std::string LoginConfigFile::hint() const {
  return has_byte_order_mark_
             ? ". It begins with a byte-order mark, which Java reads as a part of its first word: remove it"
             : "";
}

}  // namespace muir::server
