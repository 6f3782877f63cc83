#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "storage/stores/object_store.h"
#include "storage/tiering/remote_records.h"

namespace muir::storage {

// The parts of the `.indexes` object, in their order.
enum class IndexPart : std::uint8_t { offset, time, producer_snapshot, leader_epochs, transaction };
inline constexpr std::size_t kIndexPartCount = 5;

struct IndexPlace {
  static constexpr std::uint32_t kBytesMax = 256 << 20;

  std::uint32_t position = 0;
  std::uint32_t size_bytes = 0;
  std::optional<std::uint32_t> crc;  // Covers the stored bytes.  Only Muir writes it.

  bool operator==(const IndexPlace&) const = default;
};

// Maps the chunks of a segment to the bytes of its `.log` object.
struct ChunkIndex {
  static constexpr std::size_t kVariableChunksMax = 4 << 20;

  std::uint32_t chunk_bytes = 1;
  std::uint32_t file_bytes = 0;
  // Either all stored chunks but the last have one size, or `stored_ends` has an entry for each.
  std::uint32_t stored_chunk_bytes = 0;
  std::uint32_t stored_last_bytes = 0;
  std::vector<std::uint32_t> stored_ends;

  std::size_t count() const { return (std::size_t{file_bytes} + chunk_bytes - 1) / chunk_bytes; }
  // Returns where a chunk begins.  For count() this is the size of the object.
  std::uint64_t stored_position(std::size_t chunk) const;

  bool operator==(const ChunkIndex&) const = default;
};

// The key of a segment's chunks, encrypted with a public key.
struct WrappedChunkKey {
  std::string key_pair_id;
  OwnedBytes key;
  OwnedBytes aad;

  bool operator==(const WrappedChunkKey&) const = default;
};

// The `.rsm-manifest` object.  Format: storage/objects/remote-segment.md.
struct SegmentManifest {
  static constexpr std::size_t kBytesMax = 16 << 20;

  ChunkIndex chunks;
  std::array<IndexPlace, kIndexPartCount> indexes;
  bool is_compressed = false;
  std::optional<WrappedChunkKey> encryption;
  bool is_encrypted_at_rest = false;
  std::string lineage;                 // Identifies the cluster that uploaded it.  Empty if that is unknown.
  std::optional<RemoteRecord> record;  // Reads do not need it, so a malformed one counts as missing.

  // Fails with `damaged`.
  static StoreResult<SegmentManifest> parse(std::string_view text);
  std::string format() const;

  bool is_transformed() const { return is_compressed || encryption; }
  const IndexPlace& place_of(IndexPart part) const { return indexes[static_cast<std::size_t>(part)]; }
  std::uint64_t log_object_bytes() const;
  std::uint64_t indexes_object_bytes() const;

  bool operator==(const SegmentManifest&) const = default;
};

inline StoreError damaged_object(std::string message) { return {StoreError::Kind::damaged, std::move(message)}; }

// Returns whether another attempt would find the same missing or wrong bytes.
inline bool is_lost_object(const StoreError& error) {
  return error.kind == StoreError::Kind::damaged || error.kind == StoreError::Kind::not_found;
}

}  // namespace muir::storage
