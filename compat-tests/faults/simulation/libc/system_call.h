#pragma once

#include <cerrno>
#include <ctime>
#include <span>
#include <string>
#include <string_view>

#include <dlfcn.h>
#include <sys/uio.h>

#include "compat-tests/faults/simulation/system/heap.h"
#include "compat-tests/faults/simulation/system/process.h"

// The files of this folder define functions of the C library.  The linker prefers them to the real ones, also in shared
// libraries.  Each begins with this line: outside of simulated threads it calls the real function, and inside it keeps
// the memory of the simulated kernel off the process's account.
#define SYSTEM_CALL(name, ...)                                                          \
  if (muir::simulation::current_thread == nullptr)                                      \
    return reinterpret_cast<decltype(&::name)>(::dlsym(RTLD_NEXT, #name))(__VA_ARGS__); \
  const muir::simulation::HeapAccount kernel_memory(nullptr)

namespace muir::simulation {

// Returns the count, or sets errno and returns -1.
inline int finish(Outcome outcome) {
  if (outcome >= 0) return static_cast<int>(outcome);
  errno = static_cast<int>(-outcome);
  return -1;
}

// Calls `use` with the file behind a descriptor, and keeps the file alive meanwhile.
template <class File, class Use>
int with(int descriptor, Use use) {
  const auto file = this_process().descriptors.find<File>(descriptor);
  return finish(file ? use(*file) : -EBADF);
}

inline Duration to_duration(const timespec& time) { return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec); }
inline timespec to_timespec(Duration time) { return {time / 1s, (time % 1s).count()}; }

inline std::string concatenate(std::span<const iovec> parts) {
  std::string bytes;
  for (const iovec& part : parts) bytes.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return bytes;
}

// Returns the reading of one of the calling thread's clocks.
Duration read_clock(clockid_t clock);

// Ends the simulation, because the product needs something that the simulated system lacks.
[[noreturn]] void not_simulated(std::string_view what);

}  // namespace muir::simulation
