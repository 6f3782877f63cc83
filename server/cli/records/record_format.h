#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/connection/client_error.h"
#include "wire/record/record.h"

namespace muir::server {

// Replaces \n, \r, \t and \xHH in the argument of -D or -K.  Any other backslash stays.
std::string unescape_delimiter(std::string_view text);

// A template for the text of one record, in the syntax of kcat's -f:
//   %s value  %S its size  %k key  %K its size  %h headers (name=value,...)  %T timestamp
//   %t topic  %p partition  %o offset  %% a percent sign;  \n \r \t \\ \xHH \0OOO
// A size is -1 for null.  %R is the size of the value in four big-endian bytes.
class RecordFormat {
 public:
  // Fails with an error that names the first unknown token.
  static ClientResult<RecordFormat> parse(std::string_view text);

  // Appends the text of one record.  `key` and `value` are the texts for %k and %s.
  void print(std::string_view topic, std::int32_t partition, const wire::RecordView& record, std::string_view key,
             std::string_view value, std::string& out) const;

 private:
  struct Token {
    char field;  // The letter after the percent sign; 0 if there is only text.
    std::string text;
  };
  std::vector<Token> tokens_;
};

}  // namespace muir::server
