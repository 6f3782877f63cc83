#pragma once

#include <functional>
#include <string>

#include "server/config/container/variable_lines.h"
#include "wire/base/read_file.h"

namespace muir::server {

// The files that are mounted into a container.
struct ContainerFiles {
  std::function<bool(const std::string& path)> exists;
  std::function<FileText(const std::string& path)> read;
};

// The files of this process.
ContainerFiles process_files();

// Returns the secret in the file that `variable` names: its text without the line ends behind it.  Fails, naming the
// variable, if it cannot be read.
ConfigResult<std::string> read_secret(const ContainerFiles& files, const std::string& variable,
                                      const std::string& path);

// Puts the text of a file in the place of each variable `NAME_FILE` for which `can_come_from_file(NAME)`.
ConfigResult<> read_file_variables(Environment& environment, const ContainerFiles& files,
                                   const std::function<bool(const std::string& name)>& can_come_from_file);

}  // namespace muir::server
