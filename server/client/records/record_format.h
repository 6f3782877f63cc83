#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/connection/client_error.h"
#include "wire/record/record.h"

namespace muir::server {

// A template for the text of one record, in the syntax of kcat's -f:
//   %s value  %S its size  %k key  %K its size  %h headers (name=value,...)  %T timestamp
//   %t topic  %p partition  %o offset  %% a percent sign;  \n \r \t \\ \xHH
// A size is -1 for null; the text of null is empty.
class RecordFormat {
 public:
  // Fails with an error that names the first unknown token.
  static ClientResult<RecordFormat> parse(std::string_view text);

  // Appends the text of one record.
  void print(std::string_view topic, std::int32_t partition, const wire::RecordView& record, std::string& out) const;

 private:
  struct Token {
    char field;  // The letter after the percent sign; 0 if there is only text.
    std::string text;
  };
  std::vector<Token> tokens_;
};

}  // namespace muir::server
