#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "storage/objects/object_settings.h"
#include "storage/objects/segment_manifest.h"

namespace muir::storage {

// The AES-256-GCM key of one segment's chunks and indexes.  A stored piece is the IV, the ciphertext and the tag.
struct ChunkKey {
  static constexpr std::size_t kIvBytes = 12;
  static constexpr std::size_t kTagBytes = 16;
  static constexpr std::size_t kOverheadBytes = kIvBytes + kTagBytes;

  std::array<std::byte, 32> secret{};
  OwnedBytes aad;

  static ChunkKey random();
  // Returns the place of the ciphertext in a piece that has at least kOverheadBytes.
  static MutableByteView body_of(MutableByteView piece) {
    return piece.subspan(kIvBytes, piece.size() - kOverheadBytes);
  }

  // Encrypts the body of `piece` in place, and fills in the rest.
  void encrypt(MutableByteView piece) const;
  // Returns false unless the piece is authentic and fills `plain`, which may be its body.
  [[nodiscard]] bool decrypt(MutableByteView piece, MutableByteView plain) const;
};

// The RSA key pairs that wrap the keys of segments.  Immutable; any thread may use it.
class KeyPairRing {
 public:
  // Fails with `rejected` unless each pair can wrap and unwrap a key.
  static StoreResult<KeyPairRing> parse(const std::map<std::string, KeyPairText>& texts);

  // Both fail with `no_key`.
  StoreResult<WrappedChunkKey> wrap(const std::string& key_pair_id, const ChunkKey& key) const;
  StoreResult<ChunkKey> unwrap(const WrappedChunkKey& wrapped) const;

 private:
  struct Pair;

  std::map<std::string, std::shared_ptr<const Pair>> pairs_;
};

}  // namespace muir::storage
