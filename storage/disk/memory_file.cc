#include "storage/disk/memory_file.h"

#include <algorithm>
#include <cerrno>

namespace muir::storage {
namespace {

Error read_only() { return {EROFS, boost::system::system_category()}; }

}  // namespace

MemoryFile::MemoryFile(std::size_t size_bytes)
    : bytes_(std::make_unique_for_overwrite<std::byte[]>(size_bytes)), size_bytes_(size_bytes) {}

ByteView MemoryFile::bytes_of(const FileSlice& slice) {
  if (slice.file == nullptr || slice.file->native_handle() >= 0) return {};
  auto* const file = dynamic_cast<MemoryFile*>(slice.file.get());
  return file == nullptr ? ByteView() : file->bytes().subspan(slice.position, slice.size_bytes);
}

Io<std::size_t> MemoryFile::read_stored(std::uint64_t position, MutableByteView into) {
  const ByteView rest = bytes().subspan(std::min<std::uint64_t>(position, size_bytes_));
  const std::size_t count = std::min(rest.size(), into.size());
  std::copy_n(rest.data(), count, into.data());  // With gcc 12, ranges::copy of a span copies byte by byte.
  return count;
}

Io<> MemoryFile::write(std::uint64_t /*position*/, std::span<const ByteView> /*parts*/) { return read_only(); }
Io<> MemoryFile::truncate(std::uint64_t /*size_bytes*/) { return read_only(); }
Io<> MemoryFile::preallocate(std::uint64_t /*size_bytes*/) { return read_only(); }
Io<> MemoryFile::set_modified(std::int64_t /*modified_ms*/) { return read_only(); }

}  // namespace muir::storage
