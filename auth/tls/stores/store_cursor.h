#pragma once

#include <cstdint>
#include <string>

#include "wire/base/bytes.h"

namespace muir::auth {

// Reads the fields of a store from its front, as Java's DataInputStream.  Once a field is missing the cursor has failed
// and yields empty fields only.
class StoreCursor {
 public:
  explicit StoreCursor(ByteView bytes) : left_(bytes) {}

  std::uint8_t byte() { return integer<std::uint8_t>(); }
  std::uint16_t short_number() { return integer<std::uint16_t>(); }
  std::uint32_t number() { return integer<std::uint32_t>(); }
  std::string text() { return std::string(as_text(take(short_number()))); }
  ByteView sized_bytes() { return take(number()); }
  void skip(std::size_t bytes) { take(bytes); }

  void fail() { has_failed_ = true; }
  bool has_failed() const { return has_failed_; }
  bool is_at_end() const { return left_.empty() && !has_failed_; }

 private:
  template <class Int>
  Int integer() {
    const ByteView field = take(sizeof(Int));
    return field.empty() ? Int{0} : load_big_endian<Int>(field.data());
  }

  ByteView take(std::size_t bytes) {
    if (has_failed_ || bytes > left_.size()) {
      has_failed_ = true;
      return {};
    }
    const ByteView taken = left_.first(bytes);
    left_ = left_.subspan(bytes);
    return taken;
  }

  ByteView left_;
  bool has_failed_ = false;
};

}  // namespace muir::auth
