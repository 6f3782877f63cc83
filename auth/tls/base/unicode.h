#pragma once

#include <string_view>

#include "wire/base/bytes.h"

namespace muir::auth {

// UTF-8 as big-endian UTF-16, which is how Java hashes a password.  Bytes that are no UTF-8 become U+FFFD.
OwnedBytes to_utf16(std::string_view text);

}  // namespace muir::auth
