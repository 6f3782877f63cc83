#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "storage/disk/file_handle.h"
#include "storage/log/files/errc.h"
#include "storage/log/segment/stale_tail.h"
#include "wire/base/ids.h"

namespace muir::storage {

// A file of fixed-size entries that only grows at its end: what .index and .timeindex have in common.  Of a segment
// that is written to, the newest entries are in memory and reach the file with write_out().  All other entries are read
// from the file, so they cost no memory.  Format: storage/log/segment/segment.md.
//
// Entry: kBytes, is_unused(bytes), decode(bytes, base_offset), encode(bytes, base_offset).
template <class Entry>
class IndexTable {
 public:
  IndexTable(Disk& disk, std::string path, Offset base_offset, std::size_t bytes_max)
      : file_(disk, std::move(path), OpenMode::create), base_offset_(base_offset), bytes_max_(bytes_max) {}

  std::size_t size() const { return count_; }
  std::optional<Entry> last() const { return last_; }
  std::size_t entries_max() const { return bytes_max_ / Entry::kBytes; }
  std::uint64_t size_bytes() const { return count_ * Entry::kBytes; }
  std::size_t memory_bytes() const { return entries_.capacity() * sizeof(Entry); }
  bool is_dirty() const { return dirty_; }  // Written out, or to be, and not synced.
  FileHandle& file() { return file_; }

  // Finds out how many entries the file has.  A tail of zeros, as Kafka preallocates it, is unused space.  Fails with
  // corrupt_index when the size is no multiple of an entry's.
  Task<Result<void>> load() {
    const auto file = co_await file_.get();
    if (!file) co_return file.error();
    const auto file_bytes = co_await (*file)->size();
    if (!file_bytes) co_return file_bytes.error();
    if (*file_bytes % Entry::kBytes != 0) co_return Errc::corrupt_index;
    const auto used = co_await used_entries(*file, *file_bytes / Entry::kBytes);
    if (!used) co_return used.error();
    count_ = written_ = *used;
    tail_.clear();
    tail_.note(count_ * Entry::kBytes != *file_bytes);
    const auto last = co_await load_last();
    co_return last;
  }

  // Brings the newest entries into memory, so that the table can grow.
  Task<Result<void>> make_resident() { return truncate(count_); }

  // Writes the entries, and keeps only the newest in memory.
  bool must_spill() const { return entries_.size() >= kResidentMax; }
  Task<Result<void>> spill() {
    const auto written = co_await write_out();
    if (written && written_ == count_ && entries_.size() > kResidentMin)
      entries_ = std::vector<Entry>(entries_.end() - kResidentMin, entries_.end());
    co_return written;
  }

  // An empty table, whatever the file has.
  void reset() {
    entries_.clear();
    count_ = written_ = 0;
    last_.reset();
    resident_ = dirty_ = true;
    tail_.note(true);
  }

  // The same of a file that was just created.
  void begin_empty() {
    reset();
    dirty_ = false;
    tail_.clear();
  }

  // Gives memory and descriptor back.  Everything was written out.
  void release() {
    CHECK(written_ == count_);
    resident_ = false;
    entries_ = std::vector<Entry>();  // Assigning `{}` would keep the capacity.
    file_.release();
  }

  void push(const Entry& entry) {
    CHECK(resident_);
    entries_.push_back(entry);
    last_ = entry;
    ++count_;
    dirty_ = true;
  }

  // Keeps the first `count` entries, and makes the table resident.
  Task<Result<void>> truncate(std::size_t count) {
    CHECK(count <= count_);
    if (first_resident() < count) {
      entries_.resize(count - first_resident());
    } else {
      const std::size_t loaded = std::min(count, kResidentMin);
      OwnedBytes bytes(loaded * Entry::kBytes);
      if (loaded > 0) {
        const auto read = co_await read_entries(count - loaded, bytes);
        if (!read) co_return read;
      }
      entries_.resize(loaded);
      for (std::size_t i = 0; i < loaded; ++i) entries_[i] = Entry::decode(&bytes[i * Entry::kBytes], base_offset_);
    }
    resident_ = true;
    dirty_ |= count < count_;
    count_ = count;
    tail_.note(written_ > count);
    written_ = std::min(written_, count);
    last_ = count == 0 ? std::nullopt : std::optional(entries_.back());
    co_return ok();
  }

  // The table may have been truncated while a search waited for the disk.
  Io<Entry> entry(std::size_t slot) {
    if (count_ <= slot + 1) return last_.value_or(Entry{});
    if (first_resident() <= slot) return entries_[slot - first_resident()];
    return read_entry(slot);
  }

  // The number of entries for which `is_before` holds; it holds for a first part of them.
  template <class Predicate>
  Task<Result<std::size_t>> count_before(Predicate is_before) {
    if (!entries_.empty() && (first_resident() == 0 || is_before(entries_.front())))
      co_return count_ - static_cast<std::size_t>(entries_.end() - std::ranges::partition_point(entries_, is_before));
    std::size_t low = 0, high = first_resident();
    OwnedBytes block;  // The entries from `block_first` on, once the rest of the search needs only one read.
    std::size_t block_first = 0;
    while (low < high) {
      if (block.empty() && (high - low) * Entry::kBytes <= kBlockBytesMax) {
        block_first = low;
        block.resize((high - low) * Entry::kBytes);
        const auto read = co_await read_entries(low, block);
        if (!read) co_return read.error();
      }
      const std::size_t middle = low + (high - low) / 2;
      Result<Entry> found = Entry{};
      if (block.empty()) {
        found = co_await entry(middle);
      } else {
        found = Entry::decode(block.data() + (middle - block_first) * Entry::kBytes, base_offset_);
      }
      if (!found) co_return found.error();
      if (is_before(*found)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    co_return low;
  }

  // The file has exactly the entries, not durably yet.
  Task<Result<void>> write_out() {
    if (const auto cut = co_await tail_.remove(file_, written_, Entry::kBytes); !cut) co_return cut;
    if (written_ == count_) co_return ok();
    const auto file = co_await file_.get();
    if (!file) co_return file.error();
    const std::size_t first = written_, end = count_;
    OwnedBytes bytes((end - first) * Entry::kBytes);
    for (std::size_t i = first; i < end; ++i)
      entries_[i - first_resident()].encode(bytes.data() + (i - first) * Entry::kBytes, base_offset_);
    const ByteView whole = bytes;
    const auto written = co_await (*file)->write(first * Entry::kBytes, {&whole, 1});
    tail_.note(!written);  // A part may have been written.
    if (!written) co_return written.error();
    written_ = end;
    co_return ok();
  }

  Task<Result<void>> sync() {
    const auto written = co_await write_out();
    if (!written) co_return written.error();
    if (!dirty_) co_return ok();
    const auto file = co_await file_.get();
    if (!file) co_return file.error();
    const auto synced = co_await (*file)->sync_data();
    if (!synced) co_return synced.error();
    dirty_ = false;
    co_return ok();
  }

 private:
  static constexpr std::size_t kBlockBytesMax = 8 << 10;  // One read of it replaces about ten of single entries.
  static constexpr std::size_t kResidentMin = 128, kResidentMax = 512;

  std::size_t first_resident() const { return count_ - entries_.size(); }  // At most written_.

  Task<Result<void>> read_entries(std::size_t first_slot, MutableByteView into) {
    const auto file = co_await file_.get();
    if (!file) co_return file.error();
    const auto read = co_await (*file)->read(first_slot * Entry::kBytes, into);
    if (!read) co_return read.error();
    if (*read != into.size()) co_return Errc::corrupt_index;
    co_return ok();
  }

  Task<Result<Entry>> read_entry(std::size_t slot) {
    std::array<std::byte, Entry::kBytes> bytes;
    const auto read = co_await read_entries(slot, bytes);
    if (!read) co_return read.error();
    co_return Entry::decode(bytes.data(), base_offset_);
  }

  Task<Result<std::size_t>> used_entries(FilePtr file, std::size_t capacity) {
    std::size_t low = 0, high = capacity;
    bool first_probe = true;
    while (low < high) {
      // Most files have no unused tail: the last entry is looked at first.
      const std::size_t probe = std::exchange(first_probe, false) ? high - 1 : low + (high - low) / 2;
      std::array<std::byte, Entry::kBytes> bytes;
      const auto read = co_await file->read(probe * Entry::kBytes, bytes);
      if (!read) co_return read.error();
      if (*read != bytes.size()) co_return Errc::corrupt_index;
      if (Entry::is_unused(bytes)) {
        high = probe;
      } else {
        low = probe + 1;
      }
    }
    co_return low;
  }

  Task<Result<void>> load_last() {
    last_.reset();
    if (count_ == 0) co_return ok();
    const auto last = co_await read_entry(count_ - 1);
    if (!last) co_return last.error();
    last_ = *last;
    co_return ok();
  }

  FileHandle file_;
  Offset base_offset_;
  std::size_t bytes_max_;
  std::vector<Entry> entries_;  // The newest, if resident_.
  std::optional<Entry> last_;
  std::size_t count_ = 0;
  std::size_t written_ = 0;  // Entries that the file has.
  StaleTail tail_;
  bool resident_ = false;
  bool dirty_ = false;
};

// Are all of them zero?
inline bool is_zero(ByteView bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](std::byte byte) { return byte == std::byte{0}; });
}

}  // namespace muir::storage
