// Signals, limits, randomness, and what a process can learn about its machine.
#include <csignal>
#include <cstring>
#include <random>

#include <pthread.h>
#include <sched.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "compat-tests/faults/simulation/libc/system_call.h"
#include "compat-tests/faults/simulation/system/journal.h"

using namespace muir::simulation;

namespace {

constexpr pid_t kProcessId = 1000;
constexpr int kProcessors = 4;

int fill_randomly(void* into, std::size_t size) {
  for (char& byte : std::span(static_cast<char*>(into), size)) byte = static_cast<char>(this_process().random.next());
  return static_cast<int>(size);
}

}  // namespace

void muir::simulation::not_simulated(std::string_view what) { violation("not simulated", what); }

// The library's own version asks the processor.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
unsigned std::random_device::_M_getval() {
  unsigned value = 0;
  return ::getrandom(&value, sizeof value, 0) > 0 ? value : 0;
}

extern "C" {

ssize_t getrandom(void* into, std::size_t size, unsigned flags) {
  SYSTEM_CALL(getrandom, into, size, flags);
  return fill_randomly(into, size);
}

// The generator of OpenSSL mixes addresses and the processor's counters into its seed.
int RAND_bytes(unsigned char* into, int size) {
  SYSTEM_CALL(RAND_bytes, into, size);
  fill_randomly(into, static_cast<std::size_t>(size));
  return 1;
}

int RAND_priv_bytes(unsigned char* into, int size) { return RAND_bytes(into, size); }

void _exit(int status) {  // NOLINT(bugprone-reserved-identifier)
  if (current_thread != nullptr) this_process().exit(status);
  reinterpret_cast<void (*)(int)>(::dlsym(RTLD_NEXT, "_exit"))(status);
  std::abort();
}

void _Exit(int status) noexcept { _exit(status); }  // NOLINT(bugprone-reserved-identifier)

pid_t getpid() noexcept {
  SYSTEM_CALL(getpid);
  return kProcessId;
}

int kill(pid_t process, int number) noexcept {
  SYSTEM_CALL(kill, process, number);
  if (process != kProcessId || number != SIGTERM) not_simulated("a signal other than SIGTERM to the own process");
  this_process().terminate();
  return 0;
}

int pthread_sigmask(int how, const sigset_t* signals, sigset_t* former) noexcept {
  SYSTEM_CALL(pthread_sigmask, how, signals, former);
  if (how == SIG_BLOCK && signals != nullptr && sigismember(signals, SIGTERM) == 1) this_process().block_sigterm();
  return 0;
}

int sigpending(sigset_t* signals) noexcept {
  SYSTEM_CALL(sigpending, signals);
  sigemptyset(signals);
  return this_process().is_sigterm_pending() ? sigaddset(signals, SIGTERM) : 0;
}

int sigtimedwait(const sigset_t* signals, siginfo_t* details, const timespec* time) {
  SYSTEM_CALL(sigtimedwait, signals, details, time);
  const Time deadline = time == nullptr ? kNever : now() + to_duration(*time);
  return finish(this_process().wait_for_sigterm(deadline) ? SIGTERM : -EAGAIN);
}

int getrlimit(int resource, rlimit* limit) noexcept {
  SYSTEM_CALL(getrlimit, resource, limit);
  const rlim_t value =
      resource == RLIMIT_NOFILE ? static_cast<rlim_t>(this_process().descriptors.limit) : RLIM_INFINITY;
  *limit = {value, value};
  return 0;
}

int setrlimit(int resource, const rlimit* limit) noexcept {
  SYSTEM_CALL(setrlimit, resource, limit);
  return 0;
}

int setpriority(int which, id_t who, int priority) noexcept {
  SYSTEM_CALL(setpriority, which, who, priority);
  return 0;
}

int pthread_setschedparam(pthread_t id, int policy, const sched_param* parameters) noexcept {
  SYSTEM_CALL(pthread_setschedparam, id, policy, parameters);
  return 0;
}

// Simulated threads need no timer to take turns.
int timer_create(clockid_t /*clock*/, sigevent* /*event*/, timer_t* /*timer*/) noexcept {
  errno = ENOSYS;
  return -1;
}

long sysconf(int name) noexcept {
  if (current_thread != nullptr && name == _SC_OPEN_MAX) return this_process().descriptors.limit;
  return reinterpret_cast<long (*)(int)>(::dlsym(RTLD_NEXT, "sysconf"))(name);
}

int sched_getaffinity(pid_t pid, std::size_t size, cpu_set_t* mask) noexcept {
  SYSTEM_CALL(sched_getaffinity, pid, size, mask);
  CPU_ZERO_S(size, mask);
  for (int cpu = 0; cpu < kProcessors; ++cpu) CPU_SET_S(cpu, size, mask);
  return 0;
}

int uname(utsname* names) noexcept {
  SYSTEM_CALL(uname, names);
  *names = {"Linux", "", "6.8.0"};
  return 0;
}

int gethostname(char* name, std::size_t size) noexcept {
  SYSTEM_CALL(gethostname, name, size);
  name[this_process().machine().name.copy(name, size - 1)] = '\0';
  return 0;
}

}  // extern "C"
