#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "compat-tests/faults/simulation/system/random.h"

namespace muir::simulation {

// The bytes of a file in the page cache, and those on stable storage.
class FileContents {
 public:
  // The changes that a sync has to store.  It need not store those that are made while it runs.
  struct Changes {
    std::size_t from = 0;
    std::string bytes;
    std::uint64_t version = 0;
  };

  const std::string& cached() const { return cached_; }
  const std::string& stored() const { return stored_; }
  bool is_dirty() const { return version_ != stored_version_; }

  void write(std::size_t position, std::string_view bytes);
  void resize(std::size_t size);
  void flip_bit(std::size_t position, int bit);

  Changes unsynced_changes() const { return {dirty_from_, cached_.substr(dirty_from_), version_}; }
  void store(const Changes& changes);

  // Keeps all unsynced changes, none, their beginning, or some of their sectors.
  void lose_power(Random& random);

 private:
  void mark_dirty(std::size_t from);
  void lose_some_sectors(Random& random);

  std::string cached_;
  std::string stored_;
  std::size_t dirty_from_ = 0;  // Both are equal before this position.
  std::uint64_t version_ = 0;
  std::uint64_t stored_version_ = 0;
};

}  // namespace muir::simulation
