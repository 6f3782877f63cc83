#pragma once

#include <memory>

#include "storage/disk/disk.h"

namespace muir::storage {

// Bytes in memory that can be read like a file, so that a FileSlice can carry them.  Every change fails with EROFS.
class MemoryFile : public File {
 public:
  // The content is not initialized.
  explicit MemoryFile(std::size_t size_bytes);

  MutableByteView bytes() { return {bytes_.get(), size_bytes_}; }

  // Returns the content of a slice if its file is a MemoryFile, and else an empty view.
  static ByteView bytes_of(const FileSlice& slice);

  Io<std::size_t> read_stored(std::uint64_t position, MutableByteView into) override;
  Io<> write(std::uint64_t position, std::span<const ByteView> parts) override;
  Io<> sync_data() override { return ok(); }
  bool has_unsynced_writes() const override { return false; }
  Io<> truncate(std::uint64_t size_bytes) override;
  Io<> preallocate(std::uint64_t size_bytes) override;
  Io<std::uint64_t> size() override { return std::uint64_t{size_bytes_}; }
  Io<> set_modified(std::int64_t modified_ms) override;
  Io<bool> is_resident(std::uint64_t /*position*/, std::uint64_t /*size_bytes*/) override { return true; }
  int native_handle() const override { return -1; }

 private:
  std::unique_ptr<std::byte[]> bytes_;
  std::size_t size_bytes_;
};

}  // namespace muir::storage
