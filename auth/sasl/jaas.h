#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "wire/base/result.h"

namespace muir::auth {

class JaasTokens;
using JaasOptions = std::map<std::string, std::string, std::less<>>;

// One login module of a `sasl.jaas.config`: `class flag name=value ...;`.  Nothing is ever loaded: of the class only
// the name counts, and only Kafka's own and the JVM's for Kerberos are known (CVE-2023-25194).
struct JaasEntry {
  enum class Module : unsigned char { plain, scram, oauth_bearer, kerberos };

  Module module{};
  JaasOptions options;  // Secret.
};

// Why a line is refused: a sentence without any of its values.
using JaasResult = BasicResult<JaasEntry, std::string>;

// A line with exactly one login module, as Kafka demands.
JaasResult parse_jaas(std::string_view text);

// The module that a class is, if it is a known one.
std::optional<JaasEntry::Module> jaas_module_of(std::string_view class_name);

// Reads what follows the class of a login module: `flag name=value ...;`.  Returns why not, or nothing.
std::string read_jaas_options(JaasTokens& tokens, JaasOptions& options);

}  // namespace muir::auth
