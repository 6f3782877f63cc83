// A library for LD_PRELOAD that counts the socket reads, socket writes and allocations of a broker's data shards.  The
// counts are the first three numbers of eight bytes in the file that CALL_COUNT_FILE names.
#include <array>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace {

struct Counts {
  std::atomic<std::uint64_t> socket_reads, socket_writes, allocations;
};

Counts& map_counts() {
  const char* const path = ::secure_getenv("CALL_COUNT_FILE");
  const int fd = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  void* const memory = ::mmap(nullptr, sizeof(Counts), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (memory == MAP_FAILED) std::abort();
  ::close(fd);
  return *static_cast<Counts*>(memory);
}

void count(std::atomic<std::uint64_t> Counts::* kind) {
  constexpr std::size_t kThreadNameBytes = 16;
  std::array<char, kThreadNameBytes> name{};
  if (::prctl(PR_GET_NAME, name.data()) != 0 || !std::string_view(name.data()).starts_with("shard-")) return;
  static Counts& counts = map_counts();
  ++(counts.*kind);
}

template <class Function>
Function* next_definition(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" ssize_t recv(int fd, void* buf, std::size_t n, int flags) {
  static auto* const real = next_definition<decltype(recv)>("recv");
  count(&Counts::socket_reads);
  return real(fd, buf, n, flags);
}

extern "C" ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  static auto* const real = next_definition<decltype(sendmsg)>("sendmsg");
  count(&Counts::socket_writes);
  return real(fd, message, flags);
}

extern "C" void* malloc(std::size_t size) noexcept {
  static auto* const real = next_definition<decltype(malloc)>("malloc");
  count(&Counts::allocations);
  return real(size);
}
