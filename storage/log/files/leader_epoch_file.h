#pragma once

#include <string>

#include "storage/log/files/append_queue.h"
#include "storage/log/files/directory_names.h"
#include "storage/log/files/leader_epochs.h"

namespace muir::storage {

// The leader epochs of a log, and the file that keeps them.  Every batch says its epoch, so that the file is written
// when batches are synced, and no earlier: a broker that becomes leader of thousands of partitions would have thousands
// to write.
class LeaderEpochFile {
 public:
  // `names` hears of the file's name.
  LeaderEpochFile(Disk& disk, DirectoryNames& names) : disk_(disk), names_(names) {}

  const LeaderEpochs& epochs() const { return epochs_; }

  void assign(Epoch epoch, Offset start_offset) { is_unwritten_ |= epochs_.assign(epoch, start_offset); }
  void truncate_from_end(Offset end_offset) { is_unwritten_ |= epochs_.truncate_from_end(end_offset); }
  void truncate_from_start(Offset start_offset) { is_unwritten_ |= epochs_.truncate_from_start(start_offset); }
  void clear() {
    epochs_.clear();
    is_unwritten_ = true;
  }
  // Sets the epochs that were found when the log was opened.
  void set_loaded(LeaderEpochs epochs, bool is_unwritten) {
    epochs_ = std::move(epochs);
    is_unwritten_ = is_unwritten;
  }

  // Writes what the file lacks.  Whoever changes the log and who flushes it may call at once.
  Task<Result<void>> write();
  // Where there is no room the file goes: then the batches are asked at the next start.
  Task<Result<void>> write_if_there_is_room();
  Task<Result<void>> sync();

 private:
  std::string path() const { return names_.directory() + "/" + std::string(kLeaderEpochFile); }

  Disk& disk_;
  DirectoryNames& names_;
  LeaderEpochs epochs_;
  bool is_unwritten_ = false;  // The file lacks something.
  bool is_unsynced_ = false;
  AppendQueue writes_;  // Lets one coroutine at a time write the file.
};

}  // namespace muir::storage
