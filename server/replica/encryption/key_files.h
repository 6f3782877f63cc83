#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "server/replica/encryption/wrapped_keys.h"
#include "storage/disk/disk.h"

namespace muir::server {

// The files with the wrapped keys of one tenant: two equal ones in each log directory.  They exist only after a
// rotation, or with a transit engine.  All calls block.
// Owner: one thread at a time.
class KeyFiles {
 public:
  static constexpr std::size_t kKeysMax = 4096;

  struct Saved {
    bool is_anywhere = false;  // At least one log directory has the keys durably.
    std::string failure;       // Empty if all have them.
  };

  // `disk` and `log_dirs` outlive this object.
  KeyFiles(storage::Disk& disk, const std::vector<std::string>& log_dirs, std::string tenant);

  // Returns the keys of all readable files, and those that were saved last.
  WrappedKeys load() const;

  // Writes the files that differ from `keys`.  A file is never replaced while it cannot be read, or while it has a key
  // that is neither in `keys` nor in `loaded`.
  Saved save(const WrappedKeys& keys, const WrappedKeys& loaded);

  // Removes the files, as far as that is possible.
  void remove();

 private:
  std::vector<std::string> paths_in(const std::string& log_dir) const;
  Result<WrappedKeys> read(const std::string& path) const;
  Result<void> save_in(const std::string& log_dir, const WrappedKeys& keys, const WrappedKeys& loaded);

  storage::Disk& disk_;
  const std::vector<std::string>& log_dirs_;
  const std::string tenant_;
  WrappedKeys saved_;
  bool is_synced_ = false;  // This process has made `saved_` durable in every log directory.
};

}  // namespace muir::server
