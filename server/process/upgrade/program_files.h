#pragma once

#include <string>
#include <vector>

namespace muir::server {

// How this process can be executed again, whether it runs with the system's libraries or with those of the archive.
struct ProgramFiles {
  std::string started;  // The path by which it was started.  Symbolic links stay, because an upgrade may replace them.
  std::string running;  // Executes the program that runs now, also after `started` was replaced.
  std::vector<std::string> arguments;
};

// If the archive's launcher has started this process, selects the archive's plug-ins and the system's CA certificates.
// Call it first in main(): it changes the environment.
void adopt_launcher();

ProgramFiles program_files();

}  // namespace muir::server
