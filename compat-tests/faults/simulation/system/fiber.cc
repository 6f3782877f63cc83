#include "compat-tests/faults/simulation/system/fiber.h"

#include <cerrno>
#include <cstring>
#include <span>

#include <boost/context/detail/fcontext.hpp>
#include <link.h>
#include <sys/mman.h>

#include "wire/base/check.h"

// These exist only in a program with AddressSanitizer, which has to know the stack in use.
// NOLINTBEGIN(bugprone-reserved-identifier)
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** fake_stack, const void* bottom, std::size_t size);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* fake_stack, const void** old_bottom, std::size_t* old_size);
[[gnu::weak]] void __asan_unpoison_memory_region(const volatile void* address, std::size_t size);

// A killed process frees nothing.  The simulation finds leaks by counting the memory of each process.
const char* __asan_default_options() {
  return "detect_leaks=0:detect_stack_use_after_return=0:abort_on_error=1:quarantine_size_mb=64";
}
const char* __ubsan_default_options() { return "print_stacktrace=1:abort_on_error=1"; }
}
// NOLINTEND(bugprone-reserved-identifier)

namespace muir::simulation {
namespace {

// The public classes of Boost.Context unwind a stack when they are destroyed, which a killed process must not do.
namespace context = boost::context::detail;

constexpr std::size_t kStackBytes = 1 << 20;
constexpr std::size_t kGuardBytes = 64 << 10;

std::vector<std::byte*> unused_stacks;
std::size_t fibers_created = 0;
Fiber* owner_of_thread_locals = nullptr;

std::byte* allocate_stack() {
  if (!unused_stacks.empty()) {
    std::byte* const stack = unused_stacks.back();
    unused_stacks.pop_back();
    if (__asan_unpoison_memory_region != nullptr) __asan_unpoison_memory_region(stack, kStackBytes);
    return stack;
  }
  void* const stack = ::mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  CHECK(stack != MAP_FAILED && ::mprotect(stack, kGuardBytes, PROT_NONE) == 0);
  return static_cast<std::byte*>(stack);
}

// The thread_local variables of the program, without those of its shared libraries.
struct ThreadLocalBlock {
  std::span<std::byte> in_use;
  std::vector<std::byte> initial;
};

int read_first_module(dl_phdr_info* module, std::size_t /*size*/, void* result) {
  ThreadLocalBlock& block = *static_cast<ThreadLocalBlock*>(result);
  for (const auto& header : std::span(module->dlpi_phdr, module->dlpi_phnum)) {
    if (header.p_type != PT_TLS) continue;
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    const auto* const image = reinterpret_cast<const std::byte*>(module->dlpi_addr + header.p_vaddr);
    block.in_use = {static_cast<std::byte*>(module->dlpi_tls_data), header.p_memsz};
    block.initial.assign(image, image + header.p_filesz);
    block.initial.resize(header.p_memsz);
  }
  return 1;
}

const ThreadLocalBlock& thread_local_block() {
  static ThreadLocalBlock block;
  if (block.in_use.empty()) ::dl_iterate_phdr(read_first_module, &block);
  return block;
}

void announce_switch(const void* stack, std::size_t bytes) {
  void* fake_stack = nullptr;
  if (__sanitizer_start_switch_fiber != nullptr) __sanitizer_start_switch_fiber(&fake_stack, stack, bytes);
}

void confirm_switch(const void** former_stack, std::size_t* bytes) {
  if (__sanitizer_finish_switch_fiber != nullptr) __sanitizer_finish_switch_fiber(nullptr, former_stack, bytes);
}

}  // namespace

struct Fiber::Contexts {
  context::fcontext_t own = nullptr;
  context::fcontext_t caller = nullptr;
  const void* caller_stack = nullptr;
  std::size_t caller_stack_bytes = 0;

  void arrive(context::transfer_t from) {
    confirm_switch(&caller_stack, &caller_stack_bytes);
    caller = from.fctx;
  }
};

Fiber::Fiber(std::function<void()> body)
    : body_(std::move(body)),
      stack_(allocate_stack()),
      contexts_(std::make_unique<Contexts>()),
      thread_locals_(thread_local_block().initial) {
  // Stacks that begin at the same place of a page would compete for the same lines of the processor's cache.
  const std::size_t bytes = kStackBytes - fibers_created++ * 23 % 64 * 64;
  contexts_->own = context::make_fcontext(stack_ + bytes, bytes, [](context::transfer_t from) {
    Fiber& fiber = *static_cast<Fiber*>(from.data);
    fiber.contexts_->arrive(from);
    fiber.body_();
  });
}

Fiber::~Fiber() {
  unused_stacks.push_back(stack_);
  if (owner_of_thread_locals == this) owner_of_thread_locals = nullptr;
}

void Fiber::load_thread_locals() {
  if (owner_of_thread_locals == this) return;
  const std::span<std::byte> block = thread_local_block().in_use;
  if (owner_of_thread_locals != nullptr)
    std::memcpy(owner_of_thread_locals->thread_locals_.data(), block.data(), block.size());
  std::memcpy(block.data(), thread_locals_.data(), block.size());
  owner_of_thread_locals = this;
}

void Fiber::resume() {
  load_thread_locals();
  announce_switch(stack_, kStackBytes);
  contexts_->own = context::jump_fcontext(contexts_->own, this).fctx;
  confirm_switch(nullptr, nullptr);
}

void Fiber::suspend() {
  const int own_errno = errno;
  announce_switch(contexts_->caller_stack, contexts_->caller_stack_bytes);
  contexts_->arrive(context::jump_fcontext(contexts_->caller, nullptr));
  errno = own_errno;
}

}  // namespace muir::simulation
