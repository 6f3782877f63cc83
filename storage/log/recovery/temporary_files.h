#pragma once

#include <string>
#include <vector>

#include "storage/log/state/log_state.h"

namespace muir::storage {

// Finishes or undoes the deletions and compactions that a stop has interrupted.  Blocking.  Owner: the LogLoader.
class TemporaryFiles {
 public:
  // `names` are the sorted names in the directory of the log.  resolve() updates them.
  TemporaryFiles(const LogState& log, std::vector<std::string>& names) : log_(log), names_(names) {}

  Result<void> resolve();

 private:
  Result<void> remove_temporary_files();
  template <class Condition>
  Result<void> remove_files(Condition is_to_go);
  Result<void> finish_swaps();
  Result<Offset> next_offset_of_swap(const std::string& name);
  Result<void> list_files();
  bool has_file(const std::string& name) const;

  const LogState& log_;
  std::vector<std::string>& names_;
};

}  // namespace muir::storage
