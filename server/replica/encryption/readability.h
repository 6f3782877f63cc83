#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/disk/disk.h"
#include "storage/encryption/key_slot.h"

namespace muir::server {

// The result of trying to read every batch of a tenant.
struct Readability {
  std::uint64_t partitions = 0;  // Directories, including those of deleted, stray and future replicas.
  std::uint64_t segments = 0;    // Files, including deleted and half-compacted ones.
  std::uint64_t unreadable_batches = 0;
  std::uint64_t plain_batches = 0;
  std::uint64_t decryptable_batches = 0;  // One of the keys unwraps their data key.
  std::uint64_t unknown_bytes = 0;        // They are no batches, so they cannot be shown to be encrypted.
  std::string first_finding;              // The first file with anything but unreadable batches.

  bool is_unreadable() const { return first_finding.empty(); }
};

// Tries `keys` on every batch in the directories of `log_dir` whose names begin with `prefix`, and adds to `found`.
// Changes nothing.  Files that disappear meanwhile are left out.  Blocks; fails as the disk.
Result<void> check_readability(storage::Disk& disk, const std::string& log_dir, const std::string& prefix,
                               const std::vector<storage::TenantKeyPtr>& keys, Readability& found);

}  // namespace muir::server
