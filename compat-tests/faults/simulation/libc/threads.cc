// Threads, their synchronization, and clocks.
#include <cstdarg>
#include <unordered_map>

#include <fmt/format.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include "compat-tests/faults/simulation/libc/system_call.h"
#include "compat-tests/faults/simulation/system/disk_file.h"

using namespace muir::simulation;

namespace {

constexpr Duration kUptimeAtStart = 1000s;
constexpr long kCachestat = 451;

// The threads that wait for a mutex, a condition variable or a futex.
std::unordered_map<const void*, WaitQueue>& waiters_by_address() {
  static std::unordered_map<const void*, WaitQueue> queues;
  return queues;
}

int wake_all_at(const void* address) {
  const auto queue = waiters_by_address().find(address);
  if (queue != waiters_by_address().end()) queue->second.wake_all();
  return 0;
}

Time deadline_of(clockid_t clock, const timespec* time) {
  if (time == nullptr || time->tv_sec > kNever / 2s) return kNever;
  return now() + to_duration(*time) - read_clock(clock);
}

int wait_for_condition(pthread_cond_t* condition, pthread_mutex_t* mutex, Time deadline) {
  ::pthread_mutex_unlock(mutex);
  const bool is_woken = waiters_by_address()[condition].wait(deadline);
  ::pthread_mutex_lock(mutex);
  return is_woken ? 0 : ETIMEDOUT;
}

Outcome futex(const int* address, int operation, int expected, const timespec* time) {
  const int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE) return wake_all_at(address);
  if (*address != expected) return -EAGAIN;
  const clockid_t clock = (operation & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  const Time deadline =
      command == FUTEX_WAIT && time != nullptr ? now() + to_duration(*time) : deadline_of(clock, time);
  return waiters_by_address()[address].wait(deadline) ? 0 : -ETIMEDOUT;
}

int cachestat(int descriptor, const std::uint64_t* range, std::uint64_t* cached_pages) {
  const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return with<DiskFile>(descriptor, [&](const DiskFile& file) {
    *cached_pages = file.draw_is_cached() ? (range[1] + page_bytes - 1) / page_bytes : 0;
    return 0;
  });
}

int to_int(void* argument) { return static_cast<int>(reinterpret_cast<std::intptr_t>(argument)); }

}  // namespace

Duration muir::simulation::read_clock(clockid_t clock) {
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) return this_process().machine().wall_clock();
  if (clock == CLOCK_THREAD_CPUTIME_ID || clock == CLOCK_PROCESS_CPUTIME_ID) return current_thread->cpu_time();
  return kUptimeAtStart + now();
}

extern "C" {

int pthread_create(pthread_t* id, const pthread_attr_t* attributes, void* (*body)(void*), void* argument) noexcept {
  SYSTEM_CALL(pthread_create, id, attributes, body, argument);
  *id = reinterpret_cast<pthread_t>(&this_process().start_thread([body, argument] { body(argument); }));
  allow_preemption();
  return 0;
}

int pthread_join(pthread_t id, void** result) {
  SYSTEM_CALL(pthread_join, id, result);
  reinterpret_cast<Thread*>(id)->join();  // NOLINT(performance-no-int-to-ptr)
  return 0;
}

int pthread_detach(pthread_t id) noexcept {
  SYSTEM_CALL(pthread_detach, id);
  return 0;
}

int pthread_setname_np(pthread_t id, const char* name) noexcept {
  SYSTEM_CALL(pthread_setname_np, id, name);
  current_thread->name = name;
  return 0;
}

// Registers the destructor of a thread_local variable.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
int __cxa_thread_atexit_impl(void (*destroy)(void*), void* object, void* module) {
  SYSTEM_CALL(__cxa_thread_atexit_impl, destroy, object, module);
  current_thread->at_exit([destroy, object] { destroy(object); });
  return 0;
}

int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  SYSTEM_CALL(pthread_mutex_lock, mutex);
  while (::pthread_mutex_trylock(mutex) == EBUSY) waiters_by_address()[mutex].wait();
  return 0;
}

int pthread_mutex_unlock(pthread_mutex_t* mutex) noexcept {
  SYSTEM_CALL(pthread_mutex_unlock, mutex);
  static const auto unlock = reinterpret_cast<int (*)(pthread_mutex_t*)>(::dlsym(RTLD_NEXT, "pthread_mutex_unlock"));
  wake_all_at(mutex);
  return unlock(mutex);
}

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  SYSTEM_CALL(pthread_cond_wait, condition, mutex);
  return wait_for_condition(condition, mutex, kNever);
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* time) {
  SYSTEM_CALL(pthread_cond_timedwait, condition, mutex, time);
  return wait_for_condition(condition, mutex, deadline_of(CLOCK_REALTIME, time));
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock, const timespec* time) {
  SYSTEM_CALL(pthread_cond_clockwait, condition, mutex, clock, time);
  return wait_for_condition(condition, mutex, deadline_of(clock, time));
}

int pthread_cond_signal(pthread_cond_t* condition) noexcept {
  SYSTEM_CALL(pthread_cond_signal, condition);
  waiters_by_address()[condition].wake_one();
  allow_preemption();
  return 0;
}

int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
  SYSTEM_CALL(pthread_cond_broadcast, condition);
  return wake_all_at(condition);
}

int sched_yield() noexcept {
  SYSTEM_CALL(sched_yield);
  sleep_for({});
  return 0;
}

int nanosleep(const timespec* time, timespec* rest) {
  SYSTEM_CALL(nanosleep, time, rest);
  sleep_for(to_duration(*time));
  return 0;
}

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  SYSTEM_CALL(clock_gettime, clock, time);
  *time = to_timespec(read_clock(clock));
  return 0;
}

int gettimeofday(timeval* time, void* zone) noexcept {
  SYSTEM_CALL(gettimeofday, time, zone);
  const Duration wall = read_clock(CLOCK_REALTIME);
  *time = {wall / 1s, wall % 1s / 1us};
  return 0;
}

time_t time(time_t* result) noexcept {
  SYSTEM_CALL(time, result);
  const time_t seconds = read_clock(CLOCK_REALTIME) / 1s;
  if (result != nullptr) *result = seconds;
  return seconds;
}

long syscall(long number, ...) noexcept {
  void* given[6];
  std::va_list rest;
  va_start(rest, number);
  for (void*& argument : given) argument = va_arg(rest, void*);
  va_end(rest);
  SYSTEM_CALL(syscall, number, given[0], given[1], given[2], given[3], given[4], given[5]);
  if (number == SYS_futex)
    return finish(
        futex(static_cast<int*>(given[0]), to_int(given[1]), to_int(given[2]), static_cast<timespec*>(given[3])));
  if (number == kCachestat)
    return cachestat(to_int(given[0]), static_cast<std::uint64_t*>(given[1]), static_cast<std::uint64_t*>(given[2]));
  if (number == SYS_sched_setattr) return 0;
  if (number == SYS_gettid) return ::getpid();
  not_simulated(fmt::format("system call {}", number));
}

}  // extern "C"
