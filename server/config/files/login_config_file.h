#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/sasl/jaas_file.h"
#include "server/config/files/config_error.h"

namespace muir::server {

// The system properties that a JVM's command line sets, `-Dname=value`.  Of one given twice the last holds.
ConfigMap jvm_properties(std::string_view options);

// Returns the options that Kafka's start script and the JVM would take from the environment of this process:
// KAFKA_OPTS, EXTRA_ARGS, JAVA_TOOL_OPTIONS and others, in the order in which they apply.
std::string jvm_options_of_process();

// Makes libkrb5 read the file that -Djava.security.krb5.conf names, if that is readable and KRB5_CONFIG is not set.
// Changes the environment: call it before the first thread starts.
void adopt_kerberos_file();

// The JAAS file that KAFKA_OPTS=-Djava.security.auth.login.config=FILE names: the login modules of listeners and
// clients that have no sasl.jaas.config.
class LoginConfigFile {
 public:
  // Reads the file that `kafka_opts` names, if any.  Blocking.
  explicit LoginConfigFile(std::string_view kafka_opts);

  // The file of this process.  Read once, when it is needed first, as in Java.
  static const LoginConfigFile& of_process();

  // Returns the login module of that kind in the first of `sections` that the file has; none if it has no such module,
  // or if no file is named.  Fails if the file cannot be read, and if it has none of the sections.
  ConfigResult<std::optional<auth::JaasEntry>> find(const std::vector<std::string>& sections,
                                                    auth::JaasEntry::Module module) const;

  bool is_named() const { return !path_.empty(); }

  // Returns the login modules that are not loaded, of the first of `sections` that the file has.
  std::vector<std::string> unknown_modules(const std::vector<std::string>& sections) const;

  // What an operator should know about the file; empty: nothing.
  const std::string& warning() const { return warning_; }

 private:
  std::string hint() const;  // For a failure.

  std::string path_;  // Empty: no file is named.
  std::string problem_;
  std::string warning_;
  bool has_byte_order_mark_ = false;
  auth::JaasFile file_;
};

}  // namespace muir::server
