#include "server/replica/directories/threaded_disk.h"

#include <algorithm>
#include <array>
#include <atomic>

#include <fcntl.h>
#include <unistd.h>

#include "server/config/machine/processors.h"
#include "server/runtime/yield_to_loop.h"
#include "storage/disk/descriptor_reserve.h"
#include "storage/disk/open_files.h"
#include "storage/disk/page_cache.h"
#include "storage/disk/unsynced_changes.h"

namespace muir::server {
namespace {

using storage::FilePtr;
using storage::Io;

constexpr std::size_t kReadThreadsPerDirMin = 2;
constexpr std::size_t kReadThreadsPerDirMax = 8;
constexpr std::size_t kReadThreadsMax = 64;
constexpr std::uint64_t kProbeStrideBytes = 64 << 10;  // What sendfile moves at once.
constexpr std::size_t kScratchBytes = 64 << 10;
constexpr std::size_t kLargeReadBytes = 256 << 10;
constexpr std::size_t kWrittenAtOnceMax = 512 << 10;  // By a shard: some 100 microseconds.

// These threads wait for disks.  A larger machine has more readers, and devices that serve several at once.
std::size_t read_threads(std::size_t log_dirs) {
  const auto per_dir = std::clamp<std::size_t>(working_processors() / 2, kReadThreadsPerDirMin, kReadThreadsPerDirMax);
  return std::min(per_dir * std::max<std::size_t>(log_dirs, 1), kReadThreadsMax);
}

std::size_t aside_threads() { return std::max(1U, working_processors() / 2); }

// On a thread that is no shard's nobody else waits.
bool may_block() { return Shard::current() == nullptr; }

// Makes a call that is answered inline.  One that blocks a shard shows as a stall of that shard.
template <class F>
auto watched(DiskCalls& calls, F function) {
  if (!may_block()) return function();
  const DiskCalls::Call call(calls);
  return function();
}

// A sync that its shard waits for.  Stands in the frame of the coroutine that awaits it.  The syncs of one loop turn
// begin together at its end.
class SyncCall : public storage::SyncRequest, public Message, private TurnEnd {
 public:
  explicit SyncCall(storage::SyncThreads& threads) : threads_(threads) {}

  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> awaiter) {
    awaiter_ = awaiter;
    caller_.at_turn_end(*this);
    threads_.queue(*this);
  }
  Result<void> await_resume() { return *outcome_; }

  void synced(Result<void> outcome) override {
    outcome_ = outcome;
    caller_.send(*this);
  }
  void run() override {
    caller_.forget(*this);  // Another shard may have started it.
    awaiter_.resume();
  }

 protected:
  ~SyncCall() = default;

  storage::SyncThreads& threads_;

 private:
  void turn_ended() override { threads_.start_queued(); }

  Shard& caller_ = *Shard::current();
  std::coroutine_handle<> awaiter_;
  std::optional<Result<void>> outcome_;
};

class FileSync final : public SyncCall {
 public:
  FileSync(storage::SyncThreads& threads, storage::File& file, std::uint64_t bytes)
      : SyncCall(threads), file_(file), bytes_(bytes) {}

  Result<void> sync() override {
    const auto synced = file_.sync_data().get();
    threads_.synced_alone(bytes_);
    return synced;
  }

 private:
  storage::File& file_;
  std::uint64_t bytes_;
};

class DirectorySync final : public SyncCall {
 public:
  DirectorySync(storage::SyncThreads& threads, storage::Disk& disk, const std::string& path)
      : SyncCall(threads), disk_(disk), path_(path) {}

  Result<void> sync() override { return disk_.sync_directory(path_).get(); }

 private:
  storage::Disk& disk_;
  const std::string& path_;
};

// Makes a call that may wait for the file system's journal.  `change` returns an Io<> that is ready at once.
template <class F>
Task<Result<void>> change_on_pool(Pool* pool, DiskCalls* calls, F change) {
  const CpuAccountPtr payer(CpuAccount::current());
  const auto changed = co_await pool->run([&] { return watched(*calls, change).get(); });
  CpuAccount::enter(payer);
  co_return changed;
}

template <class F>
Io<> off_shard(Pool& pool, DiskCalls& calls, F change) {
  if (may_block()) return watched(calls, change);
  return change_on_pool(&pool, &calls, std::move(change));
}

bool is_cached(int fd, std::uint64_t position) {
  std::byte byte;
  return storage::read_cached(fd, position, {&byte, 1}).has_value();
}

// Whether each stride of the range begins in the page cache, and its last byte is there, where the kernel does not tell
// exactly.
bool looks_cached(int fd, std::uint64_t position, std::uint64_t size_bytes) {
  if (size_bytes == 0) return true;
  if (const auto is_there = storage::is_in_page_cache(fd, position, size_bytes)) return *is_there;
  const std::uint64_t last = position + size_bytes - 1;
  if (!is_cached(fd, last)) return false;
  for (std::uint64_t at = position; at < last; at += kProbeStrideBytes)
    if (!is_cached(fd, at)) return false;
  return true;
}

// Reads the range for the page cache alone.  What comes behind it is begun: a consumer who is here goes on there.
Result<void> fill_cache(storage::File& file, std::uint64_t position, std::uint64_t size_bytes) {
  const int fd = file.native_handle();
  static_cast<void>(::readahead(fd, static_cast<off64_t>(position), 2 * size_bytes));
  std::array<std::byte, kScratchBytes> scratch;
  for (std::uint64_t done = 0; done < size_bytes;) {
    const auto wanted = std::min<std::uint64_t>(scratch.size(), size_bytes - done);
    const auto count = file.read(position + done, MutableByteView(scratch).first(wanted)).get();
    if (!count) return count.error();
    if (*count < wanted) return ok();
    done += wanted;
  }
  return ok();
}

class ThreadedFile final : public storage::File, public std::enable_shared_from_this<ThreadedFile> {
 public:
  ThreadedFile(FilePtr file, storage::SyncThreads& threads, Pool& pool, DiskCalls& calls)
      : file_(std::move(file)), threads_(threads), pool_(pool), calls_(calls) {}
  // A log closes a file with unsynced records only when it deletes it (ADR 071).
  ~ThreadedFile() override {
    if (const std::uint64_t bytes = unsynced_bytes_.load(std::memory_order_relaxed)) threads_.discarded(bytes);
  }

  Io<std::size_t> read_stored(std::uint64_t position, MutableByteView into) override {
    if (may_block() || native_handle() < 0) return file_->read(position, into);
    const auto cached = storage::read_cached(native_handle(), position, into);
    if (!cached) return read_on_pool(file_, &pool_, position, into);
    if (*cached >= kLargeReadBytes) return after_yield(*cached);
    return *cached;
  }
  void end_at(std::uint64_t position) override {
    File::end_at(position);
    file_->end_at(position);  // A read may still wait for the pool.
  }
  Io<> write(std::uint64_t position, std::span<const ByteView> parts) override {
    std::uint64_t bytes = 0;
    for (const ByteView part : parts) bytes += part.size();
    unsynced_bytes_.fetch_add(bytes, std::memory_order_relaxed);
    threads_.wrote(bytes);
    if (bytes > kWrittenAtOnceMax && !may_block()) return write_in_pieces(shared_from_this(), position, parts);
    auto written = watched(calls_, [&] { return file_->write(position, parts); });
    changes_.changed();
    return written;
  }
  Io<> sync_data() override {
    if (const auto failure = changes_.failure()) return *failure;
    const std::uint64_t bytes = unsynced_bytes_.exchange(0, std::memory_order_relaxed);
    if (!may_block()) return sync_on_thread(shared_from_this(), bytes);
    threads_.synced_alone(bytes);
    const auto covered = changes_.so_far();
    const DiskCalls::Call call(calls_);
    auto synced = file_->sync_data().get();
    changes_.synced(covered, synced);
    return synced;
  }
  // A sync of the whole file system is one of this file too, and the file below does not hear of it.
  bool has_unsynced_writes() const override { return changes_.any(); }
  Io<> truncate(std::uint64_t size_bytes) override {
    return off_shard(pool_, calls_, [self = shared_from_this(), size_bytes] {
      auto cut = self->file_->truncate(size_bytes);
      self->changes_.changed();
      return cut;
    });
  }
  Io<> preallocate(std::uint64_t size_bytes) override { return file_->preallocate(size_bytes); }
  Io<std::uint64_t> size() override { return file_->size(); }
  Io<> set_modified(std::int64_t modified_ms) override { return file_->set_modified(modified_ms); }
  Io<bool> is_resident(std::uint64_t position, std::uint64_t size_bytes) override {
    return file_->is_resident(position, size_bytes);
  }
  int native_handle() const override { return file_->native_handle(); }

  Io<> make_resident(std::uint64_t position, std::uint64_t size_bytes) override {
    if (may_block() || native_handle() < 0 || looks_cached(native_handle(), position, size_bytes)) return ok();
    return fill_on_pool(file_, &pool_, position, size_bytes);
  }

 private:
  // As write(); the shard serves others between two pieces (ADR 102).
  static Task<Result<void>> write_in_pieces(std::shared_ptr<ThreadedFile> self, std::uint64_t position,
                                            std::span<const ByteView> parts) {
    constexpr std::size_t kPieceMicroseconds = 32;
    self->changes_.changed();  // From the first piece on, the file may hold what is not synced.
    TurnBudget budget;
    Result<void> written = ok();
    for (ByteView rest : parts) {
      while (written && !rest.empty()) {
        if (budget.is_spent(kPieceMicroseconds)) co_await budget.next();
        const ByteView piece = rest.first(std::min(rest.size(), kWrittenAtOnceMax));
        written = self->file_->write(position, {&piece, 1}).get();
        position += piece.size();
        rest = rest.subspan(piece.size());
      }
    }
    self->changes_.changed();
    co_return written;
  }
  // A scan of a cached segment would otherwise block the shard until its end.
  static Task<Result<std::size_t>> after_yield(std::size_t count) {
    co_await YieldToLoop();
    co_return count;
  }
  static Task<Result<std::size_t>> read_on_pool(FilePtr file, Pool* pool, std::uint64_t position,
                                                MutableByteView into) {
    Result<std::size_t> count = std::size_t{0};
    const auto read_it = [&] { count = file->read(position, into).get(); };
    co_await pool->run_paid(read_it);
    co_return count;
  }
  static Task<Result<void>> fill_on_pool(FilePtr file, Pool* pool, std::uint64_t position, std::uint64_t size_bytes) {
    Result<void> filled = ok();
    const auto fill = [&] { filled = fill_cache(*file, position, size_bytes); };
    co_await pool->run_paid(fill);
    co_return filled;
  }
  static Task<Result<void>> sync_on_thread(std::shared_ptr<ThreadedFile> self, std::uint64_t bytes) {
    const auto covered = self->changes_.so_far();
    const DiskCalls::Call call(self->calls_);
    FileSync sync(self->threads_, *self->file_, bytes);
    const auto synced = co_await sync;
    self->changes_.synced(covered, synced);
    co_return synced;
  }

  FilePtr file_;
  storage::SyncThreads& threads_;
  Pool& pool_;
  DiskCalls& calls_;
  std::atomic<std::uint64_t> unsynced_bytes_{0};
  storage::UnsyncedChanges changes_;
};

Task<Result<void>> sync_directory_on_thread(storage::Disk* disk, storage::SyncThreads* threads, DiskCalls* calls,
                                            std::string path) {
  const DiskCalls::Call call(*calls);
  DirectorySync sync(*threads, *disk, path);
  const auto synced = co_await sync;
  co_return synced;
}

Task<Result<void>> aside_on_pool(Pool* pool, std::function<void()> work) {
  co_await pool->run_paid(std::move(work));
  co_return ok();
}

}  // namespace

ThreadedDisk::ThreadedDisk(storage::Disk& disk, const std::vector<std::string>& log_dirs)
    : disk_(disk), pool_(read_threads(log_dirs.size())), aside_(aside_threads(), Pool::Standing::computing) {
  for (const std::string& dir : log_dirs) log_dirs_.push_back({dir + "/", std::make_unique<storage::SyncThreads>(dir)});
}

storage::SyncThreads* ThreadedDisk::threads_of(const std::string& path) {
  LogDirThreads* found = nullptr;
  for (LogDirThreads& dir : log_dirs_) {
    const bool is_in = path.starts_with(dir.prefix) || path + "/" == dir.prefix;
    if (is_in && (found == nullptr || found->prefix.size() < dir.prefix.size())) found = &dir;
  }
  return found == nullptr ? nullptr : found->threads.get();
}

Io<FilePtr> ThreadedDisk::open(const std::string& path, storage::OpenMode mode) {
  auto file = open_now(path, mode);
  if (file || may_block() || !storage::DescriptorReserve::may_wait_after(file.error())) return file;
  return open_with_next_descriptor(path, mode);
}

Result<FilePtr> ThreadedDisk::open_now(const std::string& path, storage::OpenMode mode) {
  auto file = watched(calls_, [&] { return disk_.open(path, mode).get(); });
  storage::SyncThreads* const threads = threads_of(path);
  if (!file || threads == nullptr) return file;
  return FilePtr{std::make_shared<ThreadedFile>(std::move(*file), *threads, pool_, calls_)};
}

Task<Result<FilePtr>> ThreadedDisk::open_with_next_descriptor(std::string path, storage::OpenMode mode) {
  const DiskCalls::Call call(calls_);
  for (;;) {
    if (storage::OpenFiles* const files = storage::OpenFiles::of_this_thread()) co_await files->give_back_some();
    auto file = open_now(path, mode);
    if (file || !storage::DescriptorReserve::may_wait_after(file.error())) co_return file;
    co_await sleep_until(Shard::current()->clock().now() + storage::DescriptorReserve::kRetryInterval);
  }
}

Io<> ThreadedDisk::remove(const std::string& path) {
  return off_shard(pool_, calls_, [this, path] { return disk_.remove(path); });
}

Io<> ThreadedDisk::aside(std::function<void()> work) {
  if (!may_block()) return aside_on_pool(&aside_, std::move(work));
  work();
  return ok();
}

Io<> ThreadedDisk::sync_directory(const std::string& path) {
  storage::SyncThreads* const threads = threads_of(path);
  if (may_block() || threads == nullptr) return watched(calls_, [&] { return disk_.sync_directory(path); });
  return sync_directory_on_thread(&disk_, threads, &calls_, path);
}

Io<std::optional<storage::FileStatus>> ThreadedDisk::status(const std::string& path) { return disk_.status(path); }
Io<std::vector<std::string>> ThreadedDisk::list(const std::string& directory) { return disk_.list(directory); }
Io<> ThreadedDisk::rename(const std::string& from, const std::string& to) {
  return off_shard(pool_, calls_, [this, from, to] { return disk_.rename(from, to); });
}
Io<> ThreadedDisk::create_directory(const std::string& path) {
  return off_shard(pool_, calls_, [this, path] { return disk_.create_directory(path); });
}
Io<> ThreadedDisk::remove_directory(const std::string& path) {
  return off_shard(pool_, calls_, [this, path] { return disk_.remove_directory(path); });
}
Io<std::unique_ptr<storage::DiskLock>> ThreadedDisk::lock(const std::string& path) { return disk_.lock(path); }

}  // namespace muir::server
