#include "storage/log/files/leader_epoch_file.h"

#include "storage/log/files/checkpoint_file.h"

namespace muir::storage {

Task<Result<void>> LeaderEpochFile::write() {
  const auto turn = co_await writes_.turn();
  if (!is_unwritten_) co_return ok();
  const std::string file = path();
  const std::string text = epochs_.format();
  is_unwritten_ = false;  // Epochs that are assigned during the write need another one.
  const auto written = co_await write_text(disk_, file, text, NameDurability::with_file_and_directory);
  names_.note_change();
  is_unsynced_ |= written.has_value();
  is_unwritten_ |= !written;
  co_return written;
}

Task<Result<void>> LeaderEpochFile::write_if_there_is_room() {
  const auto written = co_await write();
  if (written || !is_out_of_space(written.error())) co_return written;
  is_unsynced_ = false;
  const std::string file = path();
  const auto removed = co_await disk_.remove(file);
  co_return removed;
}

Task<Result<void>> LeaderEpochFile::sync() {
  const auto turn = co_await writes_.turn();
  if (!std::exchange(is_unsynced_, false)) co_return ok();
  const std::string name = path();
  const auto file = co_await disk_.open(name, OpenMode::read_write);
  if (!file) co_return file.error();
  const auto synced = co_await (*file)->sync_data();
  co_return synced;
}

}  // namespace muir::storage
