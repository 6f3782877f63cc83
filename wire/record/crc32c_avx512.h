#pragma once

#include <cstddef>
#include <cstdint>

#include "wire/base/bytes.h"

namespace muir::wire::detail {

inline constexpr std::size_t kCrcBlockBytes = 256;

// Returns whether the processor has AVX-512 with carry-less multiplication (VPCLMULQDQ).
bool has_avx512_crc();

// Adds `blocks`, one or more whole blocks of kCrcBlockBytes, to the register `crc`, which is not inverted here.  Only
// for a processor with has_avx512_crc().
std::uint32_t add_blocks_avx512(std::uint32_t crc, ByteView blocks);

}  // namespace muir::wire::detail
