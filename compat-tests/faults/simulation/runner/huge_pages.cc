#include "compat-tests/faults/simulation/runner/huge_pages.h"

#include <cstring>
#include <memory>
#include <span>

#include <link.h>
#include <sys/mman.h>

#include "wire/base/check.h"

namespace muir::simulation {
namespace {

constexpr std::size_t kHugePageBytes = 2 << 20;

// Only the part of the range that covers whole huge pages moves.
void move_to_huge_pages(void* code, std::size_t bytes) {
  if (std::align(kHugePageBytes, kHugePageBytes, code, bytes) == nullptr) return;
  bytes -= bytes % kHugePageBytes;
  std::size_t mapped_bytes = bytes + kHugePageBytes;
  void* copy = ::mmap(nullptr, mapped_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  CHECK(copy != MAP_FAILED && std::align(kHugePageBytes, bytes, copy, mapped_bytes) != nullptr);
  ::madvise(copy, bytes, MADV_HUGEPAGE);
  std::memcpy(copy, code, bytes);
  if (::mprotect(copy, bytes, PROT_READ | PROT_EXEC) != 0) return;
  CHECK(::mremap(copy, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, code) == code);
}

int move_first_module(dl_phdr_info* module, std::size_t /*size*/, void* /*result*/) {
  for (const auto& header : std::span(module->dlpi_phdr, module->dlpi_phnum)) {
    if (header.p_type != PT_LOAD || (header.p_flags & PF_X) == 0) continue;
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    move_to_huge_pages(reinterpret_cast<void*>(module->dlpi_addr + header.p_vaddr), header.p_memsz);
  }
  return 1;
}

}  // namespace

void move_code_to_huge_pages() { ::dl_iterate_phdr(move_first_module, nullptr); }

}  // namespace muir::simulation
