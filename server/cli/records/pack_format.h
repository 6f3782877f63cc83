#pragma once

#include <string>
#include <string_view>

#include "server/client/connection/client_error.h"

namespace muir::server {

// The layout of a binary key or value, in the syntax of kcat's -s:
//   b h i q signed integers of 1, 2, 4 and 8 bytes;  B H I Q unsigned ones;  > big-endian (the default)  <
//   little-endian c one byte  s all remaining bytes  $ no byte may remain;  a space is printed
class PackFormat {
 public:
  static ClientResult<PackFormat> parse(std::string_view text);

  // Returns the text of the fields.  Fails if `bytes` does not have this layout.
  ClientResult<std::string> unpack(std::string_view bytes) const;

 private:
  std::string letters_;
};

}  // namespace muir::server
