#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "server/cli/command_line/printable_text.h"
#include "server/client/connection/operation_result.h"

namespace muir::server {

// Returns whether the standard output is a terminal with colours, and NO_COLOR is not set.
bool output_has_colors();

// Returns the first line of `file`.  Without a file, asks twice on the terminal, or returns the first line of the
// standard input if that is no terminal.
operations::OperationResult<std::string> read_password(const std::string& file);

// A line on the standard error that says what a command is waiting for, and for how long it has worked.  It appears on
// a terminal only, after half a second, and is erased on destruction.  It has its own thread, because operations block.
// Without a terminal, only a text that ends with "; retrying" and lasts for a second is printed, once.
class ProgressLine {
 public:
  void set(std::string_view text);          // The first call starts the time.
  void print_above(std::string_view text);  // Prints a line that stays, also without a terminal.

 private:
  void draw_until_done(const std::stop_token& stop);

  std::mutex mutex_;  // Guards the text and the output.
  std::string text_;
  std::map<std::string, std::chrono::steady_clock::time_point> retries_;  // When each text is to be printed.
  std::jthread thread_;                                                   // Last, because it uses the other members.
};

bool write_output(const std::string& text);  // Returns false if standard output fails.

}  // namespace muir::server
