#pragma once

#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "wire/base/bytes.h"
#include "wire/base/result.h"

namespace muir::server {

// Why a file cannot be dumped any further, as a message for the user.
struct DumpError {
  std::string message;
};

template <class T = void>
using DumpResult = BasicResult<T, DumpError>;

template <class... Values>
DumpError dump_error(fmt::format_string<Values...> text, Values&&... values) {
  return {fmt::format(text, std::forward<Values>(values)...)};
}

// A file of a log directory, opened for reading.  A running broker may change it meanwhile; size() is that of the
// start.
class DumpedFile {
 public:
  static DumpResult<DumpedFile> open(const std::string& path);

  std::int64_t size() const { return size_; }

  // Returns `count` bytes, which are valid until the next read.
  DumpResult<ByteView> read(std::int64_t position, std::int64_t count);

  // Returns the batch at `position`, or no bytes if no whole batch lies between there and `end`.
  DumpResult<ByteView> read_batch(std::int64_t position, std::int64_t end);

 private:
  std::ifstream stream_;
  std::int64_t size_ = 0;
  OwnedBytes buffer_;
};

// Prints a line of a dump.  On a terminal, control characters from records are printed as escapes.
void print_dump_line(std::string_view line);

}  // namespace muir::server
