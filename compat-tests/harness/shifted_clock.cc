// For LD_PRELOAD: adds the seconds in the file $CLOCK_SHIFT_FILE to the time of day.  Timers keep their length.
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  static const auto real = reinterpret_cast<decltype(&clock_gettime)>(::dlsym(RTLD_NEXT, "clock_gettime"));
  static const auto* const shift = static_cast<const volatile std::int64_t*>(::mmap(
      nullptr, sizeof(std::int64_t), PROT_READ, MAP_SHARED, ::open(std::getenv("CLOCK_SHIFT_FILE"), O_RDONLY), 0));
  const int result = real(clock, time);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) time->tv_sec += *shift;
  return result;
}
