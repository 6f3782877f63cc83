#pragma once

#include <string>
#include <vector>

#include "server/config/files/settings_file.h"
#include "server/proxy/proxy_settings.h"

namespace muir::server {

// The file of a proxy, as it was last read.  Its functions block.  Owner: the main thread.
class ProxyFile {
 public:
  // Reads the file.  `overrides` are `key=value`.
  ProxyFile(std::string path, std::vector<std::string> overrides);

  const std::string& path() const { return path_; }

  // Reads the file again.  Returns whether its text or the value of one of its variables has changed.
  bool read();

  // Returns the settings, and logs their warnings.  Fails if the file is unreadable or invalid, or has a denial that
  // would not apply.  `before` are the settings in force, or null.
  ConfigResult<ProxySettings> load(const ProxySettings* before) const;

  // Returns no keys if the file cannot be read or parsed.  One with an unreadable variable is as in `in_force`.
  ConfigMap keys(const ConfigMap& in_force) const;

 private:
  bool has_variables() const;
  ConfigResult<> review(const ProxySettings& settings) const;

  const std::string path_;
  const std::vector<std::string> overrides_;
  std::string text_;
  ConfigResult<GivenSettings> given_ = ConfigError();
};

}  // namespace muir::server
