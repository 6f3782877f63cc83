#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "wire/base/bytes.h"
#include "wire/base/owned_fd.h"
#include "wire/base/uuid.h"

namespace muir::storage {

// Keeps ranges of `.log` objects as the store has them, so encrypted bytes stay encrypted.  They are in one file that
// is written as a ring.  The file has no name, so processes can share the directory, and a crash leaves nothing in it.
// Each failure of the disk is a miss.  Any thread but a shard may use it.
class DiskChunkCache {
 public:
  static constexpr std::size_t kEntriesMax = 1 << 17;
  static constexpr std::uint64_t kFreeBytesMin = 1 << 30;  // The file leaves this much of the disk to the logs.

  using Key = std::pair<Uuid, std::uint64_t>;  // The segment, and the position in its object.

  // The first write creates the file.  An empty `directory` turns the cache off.
  DiskChunkCache(std::string directory, std::uint64_t bytes_max, std::uint64_t free_bytes_min = kFreeBytesMin)
      : directory_(std::move(directory)), bytes_max_(bytes_max), free_bytes_min_(free_bytes_min) {}

  bool is_enabled() const { return !directory_.empty() && bytes_max_ > 0; }
  // Returns whether it has filled `into` with the bytes of one write.
  bool read(const Key& key, MutableByteView into);
  void write(const Key& key, ByteView bytes);
  void erase(const Uuid& segment);

 private:
  struct Entry {
    std::uint64_t position = 0;
    std::size_t size_bytes = 0;
    std::uint32_t crc = 0;
    std::uint64_t serial = 0;
    bool operator==(const Entry&) const = default;
  };

  std::optional<Entry> find(const Key& key);
  bool open_file();
  bool has_room(std::size_t size_bytes) const;
  void remove(Key key);

  const std::string directory_;
  const std::uint64_t bytes_max_;
  const std::uint64_t free_bytes_min_;
  std::mutex mutex_;
  OwnedFd file_;  // Does not change once it is open.
  std::map<Key, Entry> entries_;
  std::map<std::uint64_t, Key> keys_by_position_;
  std::uint64_t next_position_ = 0;
  std::uint64_t file_bytes_ = 0;
  std::uint64_t writes_ = 0;
};

}  // namespace muir::storage
