#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <string>

#include "storage/disk/memory_file.h"
#include "storage/log/segment/offset_index.h"
#include "storage/log/segment/time_index.h"
#include "storage/objects/object_settings.h"
#include "wire/record/batch_builder.h"

namespace muir::storage {

// Objects in memory.  A test changes the members only while no call runs.
class MemoryObjects final : public ObjectStore {
 public:
  StoreResult<std::uint64_t> put(const std::string& name, const Source& source) override {
    if (fails_puts) return StoreError{};
    OwnedBytes bytes;
    for (;;) {
      const auto piece = source();
      if (!piece) return piece.error();
      if (piece->empty()) break;
      bytes.insert(bytes.end(), piece->begin(), piece->end());
    }
    return (objects[name] = std::move(bytes)).size();
  }
  StoreResult<> read(const std::string& name, std::uint64_t position, MutableByteView into) override {
    if (before_read) before_read(name);
    const auto found = objects.find(name);
    if (found == objects.end()) return StoreError{StoreError::Kind::not_found};
    if (position + into.size() > found->second.size()) return StoreError{StoreError::Kind::damaged};
    std::ranges::copy(ByteView(found->second).subspan(position, into.size()), into.begin());
    bytes_read += into.size();
    return {};
  }
  StoreResult<OwnedBytes> get(const std::string& name, std::size_t /*bytes_max*/) override {
    if (!objects.contains(name)) return StoreError{StoreError::Kind::not_found};
    return objects.at(name);
  }
  StoreResult<> remove(const std::string& name) override {
    objects.erase(name);
    return {};
  }
  StoreResult<> list(const std::string& prefix, const std::function<void(const ObjectInfo&)>& visit) override {
    for (const auto& [name, bytes] : objects) {
      if (name.starts_with(prefix)) visit({name, bytes.size()});
    }
    return {};
  }
  void cancel() override {}
  bool is_local() const override { return !is_remote; }

  OwnedBytes& ending_with(std::string_view suffix) {
    return std::ranges::find_if(objects, [suffix](const auto& object) { return object.first.ends_with(suffix); })
        ->second;
  }

  std::map<std::string, OwnedBytes> objects;
  bool is_remote = false;
  bool fails_puts = false;
  std::function<void(const std::string&)> before_read;
  std::atomic<std::size_t> bytes_read = 0;
};

// A segment of equally large batches with two records each.  The timestamp of a record is 1000 plus its offset.
struct SampleSegment {
  explicit SampleSegment(std::size_t batches, std::size_t value_bytes = 20, Offset start = Offset{0}) {
    address.partition = {"orders", Uuid::from_halves(7, 7), PartitionId{3}};
    address.segment = {.id = Uuid::from_halves(9, static_cast<std::uint64_t>(start.value)),
                       .start_offset = start,
                       .epochs = {{Epoch{5}, start}}};
    const OwnedBytes value(value_bytes, std::byte{'v'});
    for (Offset base = start; batches > 0; --batches, base = base + 2) {
      wire::BatchBuilder builder({.base_offset = base, .leader_epoch = Epoch{5}});
      for (const int i : {0, 1}) CHECK(builder.append({.timestamp = 1000 + base.value + i, .value = ByteView(value)}));
      add_entry(offset_index, OffsetPosition{base + 1, static_cast<std::uint32_t>(log.size())});
      add_entry(time_index, TimestampOffset{1001 + base.value, base + 1});
      const OwnedBytes batch = *builder.build();
      log.insert(log.end(), batch.begin(), batch.end());
      batch_bytes = batch.size();
      address.segment.last_offset = base + 1;
    }
  }

  template <class Entry>
  void add_entry(OwnedBytes& index, const Entry& entry) const {
    index.resize(index.size() + Entry::kBytes);
    entry.encode(&index[index.size() - Entry::kBytes], address.segment.start_offset);
  }

  static FileSlice slice_of(ByteView bytes) {
    const auto file = std::make_shared<MemoryFile>(bytes.size());
    std::ranges::copy(bytes, file->bytes().begin());
    return {file, 0, bytes.size()};
  }

  StoreResult<> upload_to(SegmentStore& store, SegmentUpload upload = {}) {
    upload.log = slice_of(log);
    upload.offset_index = slice_of(offset_index);
    upload.time_index = slice_of(time_index);
    address.segment.size_bytes = static_cast<std::int32_t>(log.size());
    const auto custom = store.upload(address, upload);
    if (!custom) return custom.error();
    address.segment.custom_metadata = *custom;
    return {};
  }

  RemoteRange range(std::int64_t from, std::uint64_t bytes_max = 1 << 20) const {
    return {Offset{from}, address.segment.end_offset(), bytes_max, true};
  }

  std::string batches(std::size_t first, std::size_t count = SIZE_MAX >> 32) const {
    return std::string(as_text(log).substr(first * batch_bytes, count * batch_bytes));
  }

  SegmentAddress address;
  OwnedBytes log, offset_index, time_index;
  std::size_t batch_bytes = 0;
};

}  // namespace muir::storage
