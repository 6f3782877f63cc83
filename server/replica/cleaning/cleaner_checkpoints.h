#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "server/replica/directories/log_manager.h"

namespace muir::server {

// How far each log of this broker is clean: what is in `cleaner-offset-checkpoint` of every log directory.
// Owner: the LogCleaner; used on its shard only.
class CleanerCheckpoints {
 public:
  // Of a directory's file, as it was found.
  void load(const std::string& dir, const storage::OffsetCheckpoint& found);

  // Below it the log was clean.  An entry of a topic that has since been created anew under its old name is nobody's.
  std::optional<Offset> find(const std::string& dir, const storage::PartitionName& name, const Uuid& topic_id);

  // Returns whether there was an entry.
  bool erase(const std::string& dir, const storage::PartitionName& name) { return by_dir_[dir].erase(name) > 0; }

  void set(const std::string& dir, const storage::PartitionName& name, const Uuid& topic_id, Offset offset);
  // The log was cut at `offset`: nothing at or above it is clean.
  void truncate(const std::string& dir, const storage::PartitionName& name, Offset offset);

  // Returns the number of entries.
  std::size_t size() const {
    std::size_t count = 0;
    for (const auto& [dir, entries] : by_dir_) count += entries.size();
    return count;
  }

  // What the files are to say.  Removes the entries of logs that do not exist.
  using Exists = std::function<bool(const std::string& dir, const storage::PartitionName& name)>;
  OffsetsByDir to_write(const Exists& exists);

 private:
  struct Entry {
    Offset offset;
    std::optional<Uuid> topic_id;  // Nothing: as the file says it, which knows names only.
  };
  std::map<std::string, std::map<storage::PartitionName, Entry>> by_dir_;
};

}  // namespace muir::server
