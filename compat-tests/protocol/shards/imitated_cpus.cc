// A library for LD_PRELOAD that lets a process believe that it may run on IMITATED_CPUS processors.
#include <cstdlib>
#include <cstring>

#include <sched.h>
#include <sys/sysinfo.h>

extern "C" int get_nprocs() noexcept {
  const char* const count = ::secure_getenv("IMITATED_CPUS");
  return count == nullptr ? 1 : static_cast<int>(std::strtol(count, nullptr, 10));
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): those of the C library are reserved.
extern "C" int sched_getaffinity(pid_t /*pid*/, std::size_t size, cpu_set_t* mask) noexcept {
  std::memset(mask, 0, size);
  for (int cpu = 0; cpu < get_nprocs(); ++cpu) CPU_SET_S(cpu, size, mask);
  return 0;
}
