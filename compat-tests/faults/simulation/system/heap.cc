#include "compat-tests/faults/simulation/system/heap.h"

#include <cstddef>
#include <cstdlib>
#include <new>

std::int64_t* muir::simulation::HeapAccount::current_ = nullptr;

#ifndef MUIR_SANITIZED
namespace {

struct alignas(std::max_align_t) BlockHeader {
  std::int64_t* account;
  std::int64_t bytes;
};

}  // namespace

[[gnu::noinline]] void* operator new(std::size_t bytes) {
  auto* const header = static_cast<BlockHeader*>(std::malloc(sizeof(BlockHeader) + bytes));
  if (header == nullptr) throw std::bad_alloc();
  *header = {muir::simulation::HeapAccount::current(), static_cast<std::int64_t>(bytes)};
  if (header->account != nullptr) *header->account += header->bytes;
  return header + 1;
}

[[gnu::noinline]] void operator delete(void* block) noexcept {
  if (block == nullptr) return;
  BlockHeader* const header = static_cast<BlockHeader*>(block) - 1;
  if (header->account != nullptr) *header->account -= header->bytes;
  std::free(header);
}

void operator delete(void* block, std::size_t /*bytes*/) noexcept { operator delete(block); }
#endif
