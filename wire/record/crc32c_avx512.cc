// CRC-32C by folding: 128 bits that stand n bits before others are multiplied by x^n modulo the polynomial and added to
// those, which leaves the checksum the same.  Four registers of 512 bits do that for sixteen such lanes at once.
#include "wire/record/crc32c_avx512.h"

#include "wire/base/check.h"

#if defined(__x86_64__)

#include <array>

#include <immintrin.h>

#define MUIR_AVX512 __attribute__((target("avx512f,vpclmulqdq,sse4.2")))

namespace muir::wire::detail {
namespace {

constexpr std::size_t kRegisterBytes = 64;
constexpr int kXorOfThree = 0x96;  // The truth table for vpternlog.

// Returns x^n modulo Castagnoli's polynomial, with reflected bits.
constexpr std::int64_t power_of_x(std::size_t n) {
  std::uint32_t power = 0x80000000;
  for (; n > 0; --n) power = (power >> 1) ^ ((power & 1) != 0 ? 0x82f63b78 : 0);
  return power;
}

// Returns the factors that move the two halves of each lane forward by kBytes.  A product of 64 and 32 reflected bits
// is already moved by 33 bits, and the first half stands 64 bits before the second.
template <std::size_t kBytes>
MUIR_AVX512 __m512i factors() {
  constexpr std::int64_t kFirst = power_of_x(8 * kBytes + 64 - 33);
  constexpr std::int64_t kSecond = power_of_x(8 * kBytes - 33);
  return _mm512_set_epi64(kSecond, kFirst, kSecond, kFirst, kSecond, kFirst, kSecond, kFirst);
}

MUIR_AVX512 __m512i fold(__m512i earlier, __m512i by, __m512i later) {
  return _mm512_ternarylogic_epi64(_mm512_clmulepi64_epi128(earlier, by, 0x00),
                                   _mm512_clmulepi64_epi128(earlier, by, 0x11), later, kXorOfThree);
}

MUIR_AVX512 __m512i load_block(const std::byte* block, std::size_t index) {
  return _mm512_loadu_si512(block + index * kRegisterBytes);
}

MUIR_AVX512 std::uint32_t fold_blocks(std::uint32_t before, ByteView blocks) {
  const std::byte* block = blocks.data();
  __m512i first = _mm512_xor_si512(load_block(block, 0), _mm512_set_epi64(0, 0, 0, 0, 0, 0, 0, before));
  __m512i second = load_block(block, 1);
  __m512i third = load_block(block, 2);
  __m512i fourth = load_block(block, 3);
  const __m512i by_block = factors<kCrcBlockBytes>();
  for (block += kCrcBlockBytes; block != blocks.data() + blocks.size(); block += kCrcBlockBytes) {
    first = fold(first, by_block, load_block(block, 0));
    second = fold(second, by_block, load_block(block, 1));
    third = fold(third, by_block, load_block(block, 2));
    fourth = fold(fourth, by_block, load_block(block, 3));
  }
  const __m512i by_register = factors<kRegisterBytes>();
  std::array<std::uint64_t, kRegisterBytes / 8> words;
  _mm512_storeu_si512(words.data(),
                      fold(fold(fold(first, by_register, second), by_register, third), by_register, fourth));
  std::uint64_t crc = 0;
  for (const std::uint64_t word : words) crc = _mm_crc32_u64(crc, word);
  return static_cast<std::uint32_t>(crc);
}

}  // namespace

bool has_avx512_crc() { return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("vpclmulqdq"); }

std::uint32_t add_blocks_avx512(std::uint32_t crc, ByteView blocks) {
  CHECK(!blocks.empty() && blocks.size() % kCrcBlockBytes == 0);
  return fold_blocks(crc, blocks);
}

}  // namespace muir::wire::detail

#endif
