#include "compat-tests/faults/simulation/runner/breakpoints.h"

#include <csignal>
#include <string>
#include <string_view>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "wire/base/check.h"
#include "wire/base/owned_fd.h"

namespace muir::simulation {
#ifdef __x86_64__
namespace {

constexpr char kBreakpointInstruction = '\xcc';
constexpr std::size_t kPageBytes = 4096;

char* program_bytes = nullptr;
char* address_marks = nullptr;
std::string replaced_bytes;

void pass_breakpoint(int /*signal*/, siginfo_t* /*details*/, void* context) {
  greg_t& next_instruction = static_cast<ucontext_t*>(context)->uc_mcontext.gregs[REG_RIP];
  const auto address = static_cast<std::size_t>(--next_instruction - reinterpret_cast<greg_t>(program_bytes));
  program_bytes[address] = replaced_bytes[address];
  address_marks[address] = '!';
}

}  // namespace

void set_breakpoints(const char* path) {
  const OwnedFd file(::open(path, O_RDWR));
  const auto size = static_cast<std::size_t>(::lseek(file.get(), 0, SEEK_END));
  address_marks = static_cast<char*>(::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0));
  Dl_info program{};
  CHECK(address_marks != MAP_FAILED && ::dladdr(&replaced_bytes, &program) != 0);
  program_bytes = static_cast<char*>(program.dli_fbase);
  replaced_bytes.resize(size);
  struct sigaction action{};
  action.sa_sigaction = pass_breakpoint;
  action.sa_flags = SA_SIGINFO;
  ::sigaction(SIGTRAP, &action, nullptr);
  const std::string_view marks(address_marks, size);
  const std::size_t first_page = marks.find('?') / kPageBytes * kPageBytes;
  CHECK(::mprotect(program_bytes + first_page, size - first_page, PROT_READ | PROT_WRITE | PROT_EXEC) == 0);
  for (std::size_t at = marks.find('?'); at < size; at = marks.find('?', at + 1))
    replaced_bytes[at] = std::exchange(program_bytes[at], kBreakpointInstruction);
}
#else
void set_breakpoints(const char* /*path*/) { CHECK(false && "coverage needs x86-64"); }
#endif

}  // namespace muir::simulation
