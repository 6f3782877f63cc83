#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>
#include <vector>

#include <boost/endian/conversion.hpp>

namespace muir {

// Bytes that somebody else owns, and for how long its owner says.
using ByteView = std::span<const std::byte>;
using MutableByteView = std::span<std::byte>;
using OwnedBytes = std::vector<std::byte>;

inline ByteView as_bytes(std::string_view text) { return std::as_bytes(std::span(text.data(), text.size())); }

inline std::string_view as_text(ByteView bytes) { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }

// Big-endian integers, as Kafka's wire and files carry them.  `at` points to sizeof(Int) readable (writable) bytes.
template <class Int>
Int load_big_endian(const std::byte* at) {
  return boost::endian::endian_load<Int, sizeof(Int), boost::endian::order::big>(
      reinterpret_cast<const unsigned char*>(at));
}

template <class Int>
void store_big_endian(std::byte* at, Int value) {
  boost::endian::endian_store<Int, sizeof(Int), boost::endian::order::big>(reinterpret_cast<unsigned char*>(at), value);
}

}  // namespace muir
