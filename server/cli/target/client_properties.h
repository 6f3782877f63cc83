#pragma once

#include <chrono>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/client/connection/client_config.h"

namespace muir::server {

// Returns whether the value of a client's key may be shown.  Any other value may contain a secret.
bool is_public_client_key(std::string_view key);

// The client settings of a command, from files and options.  It records the keys that the command takes, so that all
// others can be named in a warning.  Keys of librdkafka get the names of the Java clients.
class ClientProperties {
 public:
  // Each of these replaces the keys that are already set.
  ClientResult<> add_java_file(const std::string& file);
  ClientResult<> add_kcat_file(const std::string& file);  // It is UTF-8, and has no escapes.
  void add(const ConfigMap& keys);

  // Adds the keys of `defaults` that are not set.
  void add_defaults(const ClientProperties& defaults);

  const ConfigMap& keys() const { return keys_; }

  // These return nullopt for a key that is absent or empty.
  std::optional<std::string> take(const std::string& key);
  ClientResult<std::optional<std::chrono::milliseconds>> take_duration(const std::string& key);
  // Returns the value in lower case.  Does not take a key with another value.
  std::optional<std::string> take_one_of(const std::string& key, std::initializer_list<std::string_view> values);

  // Takes the keys for TLS and SASL that security.protocol and sasl.mechanism call for.
  ClientResult<ClientConfig> take_security();
  // Takes the same keys, and returns them as a Java client has them.  Loads no store and no login.
  ClientResult<ConfigMap> take_security_keys();

  void warn(std::string text) { warnings_.push_back(std::move(text)); }
  const std::vector<std::string>& file_warnings() const { return warnings_; }
  // Returns these warnings, and one about the keys that were not taken.  They contain no secret.
  std::vector<std::string> warnings() const;

 private:
  void note_file(const std::string& file, const std::string& text);
  ClientResult<ConfigMap> translate_security();
  ClientResult<> translate_tls(ConfigMap& keys);
  void translate_login(ConfigMap& keys);

  ConfigMap keys_;
  std::string origin_;  // The names of the files.
  std::set<std::string> taken_;
  std::vector<std::string> warnings_;
};

}  // namespace muir::server
