#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/schemas/payload_schema.h"

namespace muir::server {

// The JSON text of one payload.  A few bytes can stand for any number of values, so the text and the work are limited
// in proportion to the payload.  The first failure is kept; a decoder's loops end when ok() is false.
class JsonOutput {
 public:
  explicit JsonOutput(std::size_t payload_bytes);

  bool ok() const { return error_.empty(); }
  void fail(std::string_view why);
  void charge(std::size_t bytes);  // Counts work that writes nothing.
  bool allows_depth(int depth);

  void add_raw(std::string_view json);
  void add_separator();                 // A comma, except at the beginning of an object or an array.
  void add_key(std::string_view name);  // With its separator.
  void add_string(std::string_view text);
  void add_base64(std::string_view bytes);
  void add_integer(std::int64_t number);
  void add_real(float number);
  void add_real(double number);

  // Writes nothing and returns false for an empty text.
  bool add_unless_empty(std::string_view text, std::string_view suffix = {});

  std::string take();  // Throws the failure.

 private:
  std::string text_;
  std::string error_;
  std::size_t bytes_left_;
};

}  // namespace muir::server
