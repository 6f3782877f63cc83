#pragma once

#include <string>
#include <vector>

#include <sys/types.h>

#include "wire/base/result.h"

namespace muir::server {

struct ChildOptions {
  int output = -1;                // The descriptor that becomes stdout.
  bool redirects_stderr = false;  // To `output`.  Otherwise the child shares stderr with this process.
  bool searches_path = false;     // For a program whose name has no slash.
  bool resets_signals = false;    // Otherwise the child ignores the signals that this process ignores.
};

// Starts a program in a process group of its own, with no blocked signal, /dev/null as stdin, and no descriptor above
// stderr.  `words` is its whole argv.  The caller must wait for the child.
Result<pid_t> start_child(const std::string& program, std::vector<std::string> words, const ChildOptions& options);

}  // namespace muir::server
