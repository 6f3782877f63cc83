// The calls that take the descriptor of a file.
#include <cstdarg>
#include <string>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "compat-tests/faults/simulation/libc/system_call.h"
#include "compat-tests/faults/simulation/system/disk_file.h"
#include "compat-tests/faults/simulation/system/journal.h"

using namespace muir::simulation;

extern "C" {

int close(int descriptor) {
  SYSTEM_CALL(close, descriptor);
  const Outcome outcome = this_process().descriptors.close(descriptor);
  if (outcome != 0 && descriptor >= 0) violation("descriptor closed twice", this_process().name());
  return finish(outcome);
}

ssize_t read(int descriptor, void* into, std::size_t size) {
  SYSTEM_CALL(read, descriptor, into, size);
  return with<OpenFile>(descriptor, [&](OpenFile& file) { return file.read({static_cast<char*>(into), size}); });
}

ssize_t write(int descriptor, const void* bytes, std::size_t size) {
  SYSTEM_CALL(write, descriptor, bytes, size);
  const int count =
      with<OpenFile>(descriptor, [&](OpenFile& file) { return file.write({static_cast<const char*>(bytes), size}); });
  allow_preemption();
  return count;
}

ssize_t pread(int descriptor, void* into, std::size_t size, off_t position) {
  SYSTEM_CALL(pread, descriptor, into, size, position);
  return with<DiskFile>(descriptor, [&](DiskFile& file) {
    return file.read_at(static_cast<std::size_t>(position), {static_cast<char*>(into), size});
  });
}

ssize_t preadv2(int descriptor, const iovec* parts, int count, off_t position, int flags) {
  SYSTEM_CALL(preadv2, descriptor, parts, count, position, flags);
  return with<DiskFile>(descriptor, [&](DiskFile& file) -> Outcome {
    if ((flags & RWF_NOWAIT) != 0 && !file.draw_is_cached()) return -EAGAIN;
    return file.read_at(static_cast<std::size_t>(position), {static_cast<char*>(parts->iov_base), parts->iov_len});
  });
}

ssize_t pwritev(int descriptor, const iovec* parts, int count, off_t position) {
  SYSTEM_CALL(pwritev, descriptor, parts, count, position);
  const std::string bytes = concatenate({parts, static_cast<std::size_t>(count)});
  return with<DiskFile>(descriptor,
                        [&](DiskFile& file) { return file.write_at(static_cast<std::size_t>(position), bytes); });
}

ssize_t pwrite(int descriptor, const void* bytes, std::size_t size, off_t position) {
  const iovec part{const_cast<void*>(bytes), size};
  return ::pwritev(descriptor, &part, 1, position);
}

ssize_t sendfile(int to, int from, off_t* position, std::size_t size) noexcept {
  SYSTEM_CALL(sendfile, to, from, position, size);
  std::string bytes(size, '\0');
  const ssize_t found = ::pread(from, bytes.data(), size, *position);
  const ssize_t sent = found > 0 ? ::write(to, bytes.data(), static_cast<std::size_t>(found)) : found;
  if (sent > 0) *position += sent;
  return sent;
}

int ftruncate(int descriptor, off_t size) noexcept {
  SYSTEM_CALL(ftruncate, descriptor, size);
  return with<DiskFile>(descriptor, [&](DiskFile& file) { return file.resize(static_cast<std::size_t>(size)); });
}

int fallocate(int descriptor, int mode, off_t position, off_t size) {
  SYSTEM_CALL(fallocate, descriptor, mode, position, size);
  if (mode != FALLOC_FL_KEEP_SIZE) not_simulated("fallocate() that changes a file");
  return with<DiskFile>(descriptor, [](DiskFile& file) { return file.disk().access(Disk::Access::grow); });
}

int fsync(int descriptor) {
  SYSTEM_CALL(fsync, descriptor);
  return with<DiskFile>(descriptor, [](DiskFile& file) { return file.disk().sync(file.inode()); });
}

int fdatasync(int descriptor) { return ::fsync(descriptor); }

// Chance decides whether a simulated page is cached.
int posix_fadvise(int descriptor, off_t position, off_t bytes, int advice) noexcept {
  SYSTEM_CALL(posix_fadvise, descriptor, position, bytes, advice);
  return 0;
}

int syncfs(int descriptor) noexcept {
  SYSTEM_CALL(syncfs, descriptor);
  return with<DiskFile>(descriptor, [](DiskFile& file) { return file.disk().sync_all(); });
}

int futimens(int descriptor, const timespec times[2]) noexcept {
  SYSTEM_CALL(futimens, descriptor, times);
  return with<DiskFile>(descriptor, [&](DiskFile& file) {
    file.inode()->modified = to_duration(times[1]);
    return 0;
  });
}

int fcntl(int descriptor, int command, ...) {
  std::va_list rest;
  va_start(rest, command);
  void* const argument = va_arg(rest, void*);
  va_end(rest);
  SYSTEM_CALL(fcntl, descriptor, command, argument);
  if (command == F_OFD_SETLK) return with<DiskFile>(descriptor, [](DiskFile& file) { return file.lock(); });
  if (command != F_GETFL && command != F_SETFL && command != F_SETFD) not_simulated("this command of fcntl()");
  return 0;
}

int fstatfs(int descriptor, struct statfs* status) noexcept {
  SYSTEM_CALL(fstatfs, descriptor, status);
  *status = {.f_type = EXT4_SUPER_MAGIC};
  return 0;
}

int fchmod(int descriptor, mode_t mode) noexcept {
  SYSTEM_CALL(fchmod, descriptor, mode);
  return 0;
}

ssize_t readahead(int descriptor, off64_t position, std::size_t size) noexcept {
  SYSTEM_CALL(readahead, descriptor, position, size);
  return 0;
}

int memfd_create(const char* name, unsigned flags) noexcept {
  SYSTEM_CALL(memfd_create, name, flags);
  const auto file = std::make_shared<DiskFile>(std::make_shared<Disk>(), std::make_shared<Inode>(), O_RDWR);
  return finish(this_process().descriptors.add(file));
}

}  // extern "C"
