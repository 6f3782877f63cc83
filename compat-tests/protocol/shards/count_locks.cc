// A library for LD_PRELOAD that counts how often the data shards of a broker lock a common mutex.  The count is in the
// first eight bytes of the file that LOCK_COUNT_FILE names.
#include <array>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace {

using Count = std::atomic<std::uint64_t>;

Count& map_count() {
  const char* const path = ::secure_getenv("LOCK_COUNT_FILE");
  const int fd = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  void* const memory = ::mmap(nullptr, sizeof(Count), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (memory == MAP_FAILED) std::abort();
  ::close(fd);
  return *static_cast<Count*>(memory);
}

bool is_data_shard() {
  constexpr std::size_t kThreadNameBytes = 16;
  std::array<char, kThreadNameBytes> name{};
  return ::prctl(PR_GET_NAME, name.data()) == 0 && std::string_view(name.data()).starts_with("shard-");
}

}  // namespace

extern "C" int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  static const auto real = reinterpret_cast<int (*)(pthread_mutex_t*)>(::dlsym(RTLD_NEXT, "pthread_mutex_lock"));
  static Count& count = map_count();
  // A shard begins by locking its own mutex, and releases that only while it sleeps (ADR 140).
  thread_local const pthread_mutex_t* const own = mutex;
  if (mutex != own && is_data_shard()) ++count;
  return real(mutex);
}
