#pragma once

#include <deque>
#include <memory>

#include "storage/disk/disk.h"
#include "wire/base/task.h"

namespace muir::storage {

// A disk for tests that look at what happens during a sync.  While it holds syncs, each one makes the earlier writes
// durable at once, but completes only when the test releases it.
// Not thread-safe.  Release everything before the disk is destroyed.
class HeldDisk final : public Disk {
 public:
  explicit HeldDisk(Disk& disk) : disk_(disk) {}

  void hold() { is_holding_ = true; }
  // Holds the opening of files, too.
  void hold_opens() { is_holding_opens_ = true; }
  // Holds reads, too.
  void hold_reads() { is_holding_reads_ = true; }
  // Holds renames after they have taken effect, and truncations before they do.
  void hold_changes() { is_holding_changes_ = true; }
  // Lets later calls pass.  What is held already stays held.
  void stop_holding() { is_holding_ = is_holding_opens_ = is_holding_reads_ = is_holding_changes_ = false; }
  void release_one() {
    Held& held = *held_.front();
    held_.pop_front();
    held.answer.complete(true);
  }
  // Completes everything held, and holds nothing from now on.
  void release_all() {
    stop_holding();
    while (!held_.empty()) release_one();
  }
  std::size_t held() const { return held_.size(); }
  std::size_t syncs() const { return syncs_; }  // How many syncs have begun.

  Io<FilePtr> open(const std::string& path, OpenMode mode) override {
    if (is_holding_opens_) return open_later(this, path, mode);
    return open_now(path, mode);
  }
  Io<std::optional<FileStatus>> status(const std::string& path) override { return disk_.status(path); }
  Io<std::vector<std::string>> list(const std::string& directory) override { return disk_.list(directory); }
  Io<> rename(const std::string& from, const std::string& to) override {
    if (is_holding_changes_) return hold(this, disk_.rename(from, to).get());
    return disk_.rename(from, to);
  }
  Io<> remove(const std::string& path) override { return disk_.remove(path); }
  Io<> create_directory(const std::string& path) override { return disk_.create_directory(path); }
  Io<> remove_directory(const std::string& path) override { return disk_.remove_directory(path); }
  Io<> sync_directory(const std::string& path) override { return answer_later(disk_.sync_directory(path).get()); }
  Io<std::unique_ptr<DiskLock>> lock(const std::string& path) override { return disk_.lock(path); }

 private:
  struct Held {
    Completion<bool> answer;
  };

  class OpenFile final : public File {
   public:
    OpenFile(HeldDisk& disk, FilePtr file) : disk_(disk), file_(std::move(file)) {}
    Io<std::size_t> read_stored(std::uint64_t position, MutableByteView into) override {
      if (disk_.is_holding_reads_) return read_later(&disk_, file_, position, into);
      return file_->read(position, into);
    }
    Io<> write(std::uint64_t position, std::span<const ByteView> parts) override {
      return file_->write(position, parts);
    }
    Io<> sync_data() override { return disk_.answer_later(file_->sync_data().get()); }
    bool has_unsynced_writes() const override { return file_->has_unsynced_writes(); }
    Io<> truncate(std::uint64_t size_bytes) override {
      if (disk_.is_holding_changes_) return truncate_later(&disk_, file_, size_bytes);
      return file_->truncate(size_bytes);
    }
    Io<> preallocate(std::uint64_t size_bytes) override { return file_->preallocate(size_bytes); }
    Io<std::uint64_t> size() override { return file_->size(); }
    Io<> set_modified(std::int64_t modified_ms) override { return file_->set_modified(modified_ms); }
    Io<bool> is_resident(std::uint64_t position, std::uint64_t size_bytes) override {
      return file_->is_resident(position, size_bytes);
    }
    int native_handle() const override { return file_->native_handle(); }

   private:
    HeldDisk& disk_;
    FilePtr file_;
  };

  Result<FilePtr> open_now(const std::string& path, OpenMode mode) {
    auto file = disk_.open(path, mode).get();
    if (!file) return file.error();
    return FilePtr{std::make_shared<OpenFile>(*this, std::move(*file))};
  }
  static Task<Result<FilePtr>> open_later(HeldDisk* disk, std::string path, OpenMode mode) {
    Held held;
    disk->held_.push_back(&held);
    co_await held.answer;
    co_return disk->open_now(path, mode);
  }

  static Task<Result<std::size_t>> read_later(HeldDisk* disk, FilePtr file, std::uint64_t position,
                                              MutableByteView into) {
    Held held;
    disk->held_.push_back(&held);
    co_await held.answer;
    co_return file->read(position, into).get();
  }

  static Task<Result<void>> truncate_later(HeldDisk* disk, FilePtr file, std::uint64_t size_bytes) {
    static_cast<void>(co_await hold(disk, ok()));
    co_return file->truncate(size_bytes).get();
  }

  Io<> answer_later(Result<void> outcome) {
    ++syncs_;
    if (!is_holding_) return outcome;
    return hold(this, outcome);
  }
  static Task<Result<void>> hold(HeldDisk* disk, Result<void> outcome) {
    Held held;
    disk->held_.push_back(&held);
    co_await held.answer;
    co_return outcome;
  }

  Disk& disk_;
  bool is_holding_ = false;
  bool is_holding_opens_ = false;
  bool is_holding_reads_ = false;
  bool is_holding_changes_ = false;
  std::size_t syncs_ = 0;
  std::deque<Held*> held_;
};

}  // namespace muir::storage
