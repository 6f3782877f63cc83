#include "storage/disk/file_handle.h"

#include "storage/disk/descriptor_reserve.h"

namespace muir::storage {

// Opens the file if it can: a segment that is renamed for deletion may be removed while it still has readers.  The file
// stays open during the rename, because a reader would not know under which name to find it.
Task<Result<void>> FileHandle::rename_to(std::string path) {
  const auto pinned = co_await get();
  const auto renamed = co_await disk_->rename(path_, path);
  if (!renamed) co_return renamed.error();
  path_ = std::move(path);
  co_return ok();
}

Task<Result<void>> FileHandle::cut(std::uint64_t size_bytes) {
  const auto file = co_await get();
  if (!file) co_return file.error();
  ended_.remove_if([](const std::weak_ptr<File>& one) { return one.expired(); });
  const bool is_pinned = file->use_count() > 2;
  if (is_pinned) ended_.push_front(*file);
  for (const std::weak_ptr<File>& one : ended_)
    if (const FilePtr pinned = one.lock()) pinned->end_at(size_bytes);
  auto done = co_await (*file)->truncate(size_bytes);
  // A crash must not mix what was cut with what is written there next.
  if (done) done = co_await (*file)->sync_data();
  if (done && is_pinned) release();
  co_return done;
}

void FileHandle::adopt(FilePtr file) {
  release();
  failure_.reset();
  open_ = std::make_unique<OpenFile>();
  open_->file = std::move(file);
  open_->handle = this;
  if (OpenFiles* const files = OpenFiles::of_this_thread()) files->add(*open_);
}

void FileHandle::release() {
  if (open_ && open_->among != nullptr) open_->among->remove(*open_);
  open_.reset();
}

void FileHandle::fail(Error error) {
  failure_ = error;
  release();
}

Io<FilePtr> FileHandle::open_file() {
  if (failure_) return *failure_;
  OpenFiles* const files = OpenFiles::of_this_thread();
  if (files != nullptr && !files->make_room()) return open_when_there_is_room(files);
  auto opened = disk_->open(path_, mode_);
  if (!opened.await_ready()) return open_later(std::move(opened));
  auto file = opened.await_resume();
  if (!file && files != nullptr && is_out_of_descriptors(file.error())) {
    files->give_back_unused();
    return open_later(disk_->open(path_, mode_));
  }
  if (!file) return file.error();
  adopt(std::move(*file));
  return open_->file;
}

Task<Result<FilePtr>> FileHandle::open_later(Io<FilePtr> opened) {
  auto file = co_await opened;
  if (failure_) co_return *failure_;
  if (open_) co_return open_->file;  // Somebody else was sooner.
  if (!file) co_return file.error();
  adopt(std::move(*file));
  co_return open_->file;
}

Task<Result<FilePtr>> FileHandle::open_when_there_is_room(OpenFiles* files) {
  co_await files->make_room_by_sync();
  auto file = co_await open_later(disk_->open(path_, mode_));
  co_return file;
}

}  // namespace muir::storage
