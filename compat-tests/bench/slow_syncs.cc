// A library for LD_PRELOAD that adds SYNC_DELAY_MS milliseconds to each sync, and one byte to the file SYNC_COUNT_FILE.
#include <chrono>
#include <cstdlib>
#include <string>
#include <thread>

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

const char* required(const char* variable) {
  const char* const value = ::secure_getenv(variable);
  if (value == nullptr) std::abort();
  return value;
}

int sync_slowly(decltype(SYS_fsync) call, int fd) {
  static const std::chrono::milliseconds kDelay{std::stoi(required("SYNC_DELAY_MS"))};
  static const int kCountFile = ::open(required("SYNC_COUNT_FILE"), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (::write(kCountFile, ".", 1) != 1) std::abort();
  std::this_thread::sleep_for(kDelay);
  return static_cast<int>(::syscall(call, fd));
}

}  // namespace

extern "C" int fsync(int fd) { return sync_slowly(SYS_fsync, fd); }
extern "C" int fdatasync(int fildes) { return sync_slowly(SYS_fdatasync, fildes); }
extern "C" int syncfs(int fd) noexcept { return sync_slowly(SYS_syncfs, fd); }
