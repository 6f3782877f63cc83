#pragma once

#include "server/schemas/walk.h"

namespace muir::server {

// Splits the text of a .proto file, or the value of an option, into tokens.  Its functions throw at an unexpected one.
class ProtoLexer {
 public:
  explicit ProtoLexer(std::string_view text);

  std::string_view peek() const { return token_; }  // Empty at the end.
  bool is_at_string() const { return token_.starts_with('"') || token_.starts_with('\''); }
  bool is_followed_by(std::string_view token) const;

  std::string_view take();
  bool accept(std::string_view token);
  void expect(std::string_view token);
  std::string identifier();
  std::string dotted_name();
  std::int32_t integer();
  std::string string();  // Joins adjacent literals.
  std::string word();    // A name or a number, with its sign.

  // Returns a constant or a block in braces, with single spaces.
  std::string option_value();

  [[noreturn]] void fail(std::string_view expected) const;

 private:
  void advance();

  std::string_view text_, rest_, token_;
};

// Returns the literal of a string.  Unless `keeps_utf8`, all bytes outside of ASCII are escaped.
std::string proto_literal(std::string_view bytes, bool keeps_utf8 = true);

// Returns an octal or hexadecimal integer as a decimal one, and any other word as it is.
std::string in_decimal(std::string_view word);

}  // namespace muir::server
