#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "server/client/connection/client_error.h"
#include "server/config/files/config_error.h"

namespace muir::server {

// The profiles of the user: client files with a name, in $XDG_CONFIG_HOME/muir/profiles or ~/.config/muir/profiles.
// Only their owner can read them, because they contain passwords.
class Profiles {
 public:
  static constexpr const char* kNone = "none";  // In place of a name, it selects no profile.

  Profiles();

  std::vector<std::string> names() const;  // Sorted.

  // Fails if the profile does not exist, and lists the ones that do.
  ClientResult<std::string> file_of(const std::string& name) const;

  ClientResult<> write(const std::string& name, const ConfigMap& keys) const;
  ClientResult<> remove(const std::string& name) const;

  static std::string named_by_environment();  // MUIR_PROFILE, or an empty string.

  // The default applies without MUIR_PROFILE.  Its name is empty if it was never set.
  ClientResult<std::string> default_name() const;
  ClientResult<> set_default(const std::string& name) const;

 private:
  ClientResult<> write_file(const std::string& name, const std::string& text) const;

  std::filesystem::path directory_;  // Empty if the user has no home.
};

}  // namespace muir::server
