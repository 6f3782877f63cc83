#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "storage/objects/segment_store.h"
#include "storage/stores/object_store.h"

namespace muir::storage {

// The content of the two PEM files of an RSA key pair.
struct KeyPairText {
  std::string public_key;
  std::string private_key;
};

// How segments are stored as objects.  Comments name the keys of Aiven's plug-in, after `rsm.config.`.
struct ObjectSettings {
  // A compressed or encrypted chunk is read as a whole.  Plain chunks may have any size.
  static constexpr std::uint32_t kTransformedChunkBytesMax = 128 << 20;

  std::string key_prefix;                        // key.prefix
  std::uint32_t chunk_bytes = 4 << 20;           // chunk.size
  bool compresses = false;                       // compression.enabled
  bool skips_compressed_segments = false;        // compression.heuristic.enabled
  std::string key_pair_id;                       // encryption.key.pair.id.  Empty: uploads are not encrypted.
  std::map<std::string, KeyPairText> key_pairs;  // encryption.key.pairs

  // custom.metadata.fields.include
  bool includes_remote_size = false;
  bool includes_object_prefix = false;
  bool includes_object_key = false;
  std::size_t custom_metadata_bytes_max = 128;  // Kafka's remote.log.metadata.custom.metadata.max.bytes

  std::size_t chunk_cache_bytes = 256 << 20;  // fetch.chunk.cache.size.  Includes the chunks that are being read ahead.
  std::size_t read_ahead_bytes = 128 << 20;   // fetch.chunk.cache.prefetch.max.size, for one reader.  0: none.
  std::size_t read_ahead_threads = 32;        // They start when they are needed.
  std::size_t index_cache_bytes = 64 << 20;   // Manifests and indexes, in memory.
  std::size_t returned_bytes_max = 128 << 20;  // Records that are read and not yet sent.  A tenant gets a quarter.

  std::string disk_cache_path;  // fetch.chunk.cache.path.  Empty: there is no cache on disk.
  std::uint64_t disk_cache_bytes = std::uint64_t{4} << 30;  // fetch.chunk.cache.size of DiskChunkCache
};

// Fails if a key or the size of chunks is invalid.  Does not contact the store, and starts no thread.
StoreResult<std::shared_ptr<SegmentStore>> open_segment_store(std::shared_ptr<ObjectStore> objects,
                                                              const ObjectSettings& settings);

}  // namespace muir::storage
