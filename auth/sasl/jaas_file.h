#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/sasl/jaas.h"

namespace muir::auth {

// The sections of a file that the JVM's java.security.auth.login.config names:
// `KafkaServer { class flag name=value ...; ... };`.  A section may have login modules that nobody here knows, as those
// of ZooKeeper's clients.
class JaasFile {
 public:
  // A system property of the JVM, which `${name}` in a value stands for.
  using Properties = std::function<std::optional<std::string>(const std::string& name)>;
  using Result = BasicResult<JaasFile, std::string>;

  // Fails with the line and a sentence without any value.  `text` is UTF-8; what is not becomes U+FFFD, as in Java.
  static Result parse(std::string_view text, const Properties& properties);

  bool has_section(std::string_view name) const { return sections_.contains(name); }

  // The options of the login modules of that kind in a section.  Where several have an option, that of the first
  // counts.
  std::optional<JaasEntry> find(std::string_view section, JaasEntry::Module module) const;

  // Returns the classes in a section that are none of the known login modules.
  std::vector<std::string> unknown_modules(std::string_view section) const;

 private:
  struct LoginModule {
    std::string class_name;
    JaasOptions options;
  };

  std::map<std::string, std::vector<LoginModule>, std::less<>> sections_;
};

}  // namespace muir::auth
