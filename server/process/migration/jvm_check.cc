#include "server/process/migration/jvm_check.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>
#include <unistd.h>

#include "server/config/files/config_text.h"
#include "server/config/files/login_config_file.h"
#include "storage/log/files/log_directory.h"

namespace muir::server::migration {
namespace {

using Words = std::vector<std::string>;

constexpr const char* kJaasFile = "java.security.auth.login.config";
constexpr const char* kKerberosFile = "java.security.krb5.conf";

// Options of the JVM that Muir ignores.
struct OptionFamily {
  std::vector<std::string_view> prefixes;
  Level level;
  std::string_view found;
  std::string_view remedy;
};

const std::vector<OptionFamily>& option_families() {
  static const std::vector<OptionFamily> families{
      {{"-javaagent:", "-agentlib:", "-agentpath:"},
       Level::needs_change,
       "Agents of the JVM are not loaded.",
       "In place of a JMX exporter or Jolokia, set muir.admin.listener: it serves /metrics and /readyz."},
      {{"-Dcom.sun.management.jmxremote.port", "JMX_PORT"},
       Level::needs_change,
       "Muir has no JMX port.",
       "Set muir.admin.listener, and move monitoring and probes to its /metrics and /readyz."},
      {{"-Djavax.net.ssl.", "-Djdk.tls.", "-Djdk.certpath.", "-Dcom.sun.net.ssl.", "-Dcom.sun.security.",
        "-Djava.security.properties", "-Djava.security.krb5.realm", "-Djava.security.krb5.kdc"},
       Level::needs_change,
       "These security settings of the JVM are not read. Muir does not check whether a certificate is revoked.",
       "Use ssl.truststore.location, ssl.enabled.protocols and ssl.cipher.suites, and krb5.conf for Kerberos."},
      {{"-Dlog4j"},
       Level::no_effect,
       "Muir logs to its standard output and to server.log in LOG_DIR. It reads no configuration of log4j.",
       "Set levels by KAFKA_LOG4J_ROOT_LOGLEVEL and KAFKA_LOG4J_LOGGERS."},
      {{"-X"}, Level::no_effect, "Muir has no heap limit and no garbage collector.", "None."},
  };
  return families;
}

Words split(std::istream&& text, char separator) {
  Words words;
  for (std::string word; std::getline(text, word, separator);)
    if (!trim(word).empty()) words.emplace_back(trim(word));
  return words;
}

Words variables_of(std::int32_t pid) { return split(std::ifstream(fmt::format("/proc/{}/environ", pid)), '\0'); }

// Returns the arguments of a process, with the options that its JVM takes from the environment.
Words options_of(std::int32_t pid) {
  const Words arguments = split(std::ifstream(fmt::format("/proc/{}/cmdline", pid)), '\0');
  if (arguments.empty()) return {};
  Words words;
  for (const std::string& variable : variables_of(pid)) {
    for (const std::string_view name : {"JAVA_TOOL_OPTIONS=", "JDK_JAVA_OPTIONS=", "_JAVA_OPTIONS="})
      if (variable.starts_with(name))
        std::ranges::move(split(std::istringstream(variable.substr(name.size())), ' '), std::back_inserter(words));
  }
  words.insert(words.end(), arguments.begin(), arguments.end());
  return words;
}

// A value may be a password, so only what is before it is shown.
std::string name_of(const std::string& option) { return option.substr(0, option.find('=')); }

void report_ignored_options(const Words& options, Findings& findings) {
  for (const OptionFamily& family : option_families()) {
    std::set<std::string> names;
    for (const std::string& option : options)
      if (std::ranges::any_of(family.prefixes, [&](std::string_view prefix) { return option.starts_with(prefix); }))
        names.insert(name_of(option));
    if (names.empty()) continue;
    findings.add(
        {family.level, fmt::to_string(fmt::join(names, " ")), std::string(family.found), std::string(family.remedy)});
  }
}

// Muir reads these two files, but only if its own environment names them.
void compare_named_files(const Words& java_options, Findings& findings) {
  const ConfigMap java = jvm_properties(join(java_options, " "));
  const ConfigMap own = jvm_properties(jvm_options_of_process());
  for (const std::string property : {kJaasFile, kKerberosFile}) {
    const auto theirs = java.find(property);
    const auto ours = own.find(property);
    if (theirs != java.end() && (ours == own.end() || ours->second != theirs->second)) {
      findings.add(
          {Level::needs_change, "-D" + property,
           fmt::format("The Java process reads {}, and the environment here does not name it.", theirs->second),
           fmt::format("Add -D{}={} to KAFKA_OPTS, for Muir and for this check.", property, theirs->second)});
    } else if (ours != own.end() && ::access(ours->second.c_str(), R_OK) == 0) {
      findings.add({Level::works, "-D" + property, fmt::format("Muir reads {} too.", ours->second)});
    }
  }
}

void compare_overrides(const Words& java_options, const ConfigurationSource& source, Findings& findings) {
  Words missing;
  for (std::size_t i = 1; i < java_options.size(); ++i)
    if (java_options[i - 1] == "--override" && std::ranges::count(source.overrides, java_options[i]) == 0)
      missing.push_back(name_of(java_options[i]));
  if (missing.empty()) return;
  findings.add({Level::needs_change, "--override",
                fmt::format("The Java process overrides {}, and this check did not get the same.", join(missing, ", ")),
                "Give the same --override options to Muir and to this check."});
}

// Strimzi's OAuth classes also take options from variables and system properties.  One that Muir lacks may be a check.
void compare_oauth_options(const Words& java_settings, const Words& own_settings, Findings& findings) {
  static const re2::RE2 kOption(R"(^(-D)?(oauth\.|strimzi\.authorization\.)|^(OAUTH|STRIMZI_AUTHORIZATION)_)");
  Words missing;
  for (const std::string& setting : java_settings)
    if (re2::RE2::PartialMatch(setting, kOption) && std::ranges::count(own_settings, setting) == 0)
      missing.push_back(name_of(setting));
  if (missing.empty()) return;
  findings.add(
      {Level::needs_change, join(missing, " "),
       "The Java process has these options of Strimzi's OAuth classes, and this check did not get the same.",
       "Give the same variables and KAFKA_OPTS to Muir and to this check. Otherwise Muir may accept other tokens."});
}

void report_login_modules(const BrokerConfig& config, Findings& findings) {
  for (const auto& entry : config.sasl_of_listener) {
    const Words sections{to_lower(entry.first) + ".KafkaServer", "KafkaServer"};
    for (const std::string& module : LoginConfigFile::of_process().unknown_modules(sections)) {
      findings.add({Level::needs_change, module, "This login module of the JAAS file is not loaded.",
                    "Make sure that no login depends on it. For LDAP and PAM, see muir.sasl.plain.verifier."});
    }
  }
}

}  // namespace

std::optional<RunningNode> find_running_node(const BrokerConfig& config) {
  Words directories = config.log_dirs;
  directories.insert(directories.begin(), config.metadata_log_dir);
  for (const std::string& directory : directories) {
    const std::string path = fmt::format("{}/{}", directory, storage::kLockFile);
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) continue;
    struct flock holder = {};
    holder.l_type = F_WRLCK;
    const bool is_locked = ::fcntl(fd, F_GETLK, &holder) == 0 && holder.l_type != F_UNLCK;
    ::close(fd);
    if (is_locked) return RunningNode{holder.l_pid > 0 ? std::optional(holder.l_pid) : std::nullopt};
  }
  return std::nullopt;
}

void check_jvm(const ConfigurationSource& source, const BrokerConfig& config, const std::optional<RunningNode>& running,
               Findings& findings) {
  const Words java = running && running->pid ? options_of(*running->pid) : Words();
  if (java.empty()) {
    findings.add({Level::not_checked, "command line of the JVM", "No Java process is visible on these directories.",
                  "Run this check with the environment of the Java service, above all its KAFKA_OPTS."});
  }
  compare_named_files(java, findings);
  compare_overrides(java, source, findings);
  report_login_modules(config, findings);
  Words options = split(std::istringstream(jvm_options_of_process()), ' ');
  if (!java.empty()) {
    compare_oauth_options(java, options, findings);
    compare_oauth_options(variables_of(*running->pid), variables_of(::getpid()), findings);
  }
  if (std::getenv("JMX_PORT") != nullptr) options.emplace_back("JMX_PORT");
  options.insert(options.end(), java.begin(), java.end());
  report_ignored_options(options, findings);
}

}  // namespace muir::server::migration
