#include "compat-tests/faults/simulation/system/heap.h"

#include <array>
#include <bit>
#include <cstddef>
#include <cstdlib>
#include <new>

#include <sys/mman.h>

#include "wire/base/check.h"
#include "wire/base/frame_pool.h"

std::int64_t* muir::simulation::HeapAccount::current_ = nullptr;

#ifdef MUIR_SANITIZED
void muir::simulation::begin_repeatable_heap() {}
#else
namespace {

struct alignas(16) BlockHeader {
  union {
    std::int64_t* account;
    BlockHeader* next_free;
  };
  std::size_t units;  // The size of the block with its header, in headers.
};

constexpr std::uintptr_t kArenaAddress = std::uintptr_t{1} << 36;
constexpr std::size_t kArenaUnits = std::size_t{1} << 27;  // 2 GiB.
constexpr std::size_t kSmallUnits = 1024;                  // Larger blocks are rounded up to a power of two.
constexpr std::size_t kHugeUnits = 32 << 10;               // Larger blocks come from malloc().

BlockHeader* arena = nullptr;
std::size_t arena_units_used = 0;
std::array<BlockHeader*, kSmallUnits + std::bit_width(kHugeUnits)> free_blocks;

BlockHeader*& first_free_block(std::size_t units) {
  return free_blocks[units < kSmallUnits ? units : kSmallUnits + std::bit_width(units - 1)];
}

BlockHeader* take_block(std::size_t units) {
  if (arena == nullptr || units > kHugeUnits)
    return static_cast<BlockHeader*>(std::malloc(units * sizeof(BlockHeader)));
  if (BlockHeader*& first = first_free_block(units); first != nullptr) return std::exchange(first, first->next_free);
  BlockHeader* const block = arena + arena_units_used;
  arena_units_used += units < kSmallUnits ? units : std::bit_ceil(units);
  return arena_units_used <= kArenaUnits ? block : nullptr;
}

void charge(const BlockHeader& header, std::int64_t sign) {
  if (header.account != nullptr) *header.account += sign * static_cast<std::int64_t>(header.units * sizeof header);
}

}  // namespace

void muir::simulation::begin_repeatable_heap() {
  void* const wanted = reinterpret_cast<void*>(kArenaAddress);  // NOLINT(performance-no-int-to-ptr)
  CHECK(::mmap(wanted, kArenaUnits * sizeof(BlockHeader), PROT_READ | PROT_WRITE,
               MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0) == wanted);
  ::madvise(wanted, kArenaUnits * sizeof(BlockHeader), MADV_HUGEPAGE);
  arena = static_cast<BlockHeader*>(wanted);
}

[[gnu::noinline]] void* operator new(std::size_t bytes) {
  const std::size_t units = (bytes + 2 * sizeof(BlockHeader) - 1) / sizeof(BlockHeader);
  BlockHeader* const header = take_block(units);
  if (header == nullptr) throw std::bad_alloc();
  *header = {{muir::simulation::HeapAccount::current()}, units};
  charge(*header, 1);
  return header + 1;
}

[[gnu::noinline]] void operator delete(void* block) noexcept {
  if (block == nullptr) return;
  BlockHeader* const header = static_cast<BlockHeader*>(block) - 1;
  charge(*header, -1);
  if (reinterpret_cast<std::uintptr_t>(header) - kArenaAddress >= arena_units_used * sizeof(BlockHeader))
    return std::free(header);
  header->next_free = std::exchange(first_free_block(header->units), header);
}

void operator delete(void* block, std::size_t /*bytes*/) noexcept { operator delete(block); }

// The product's pool of frames belongs to a thread.  A hundred of them would not fit into the caches of one processor.
void* muir::detail::allocate_frame(std::size_t bytes) { return operator new(bytes); }
void muir::detail::free_frame(void* frame, std::size_t /*bytes*/) noexcept { operator delete(frame); }
#endif
