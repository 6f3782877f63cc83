#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/objects/chunk_key.h"
#include "storage/stores/object_store.h"

namespace muir::server {

// The content of an object or file with state of tiered storage.  Keys may repeat, and unknown ones are ignored.
// Format: server/metadata/tiering/cluster-objects.md.
struct StateEntries : std::vector<std::pair<std::string, std::string>> {
  static constexpr std::size_t kBytesMax = 1 << 30;

  using vector::vector;

  static std::optional<StateEntries> parse(ByteView bytes);
  OwnedBytes encode() const;

  // These return the value of the first entry with the key, or else an empty text or 0.
  std::string text(std::string_view key) const;
  std::int64_t number(std::string_view key) const;

  // These block.  With a key the object is encrypted.
  static storage::StoreResult<StateEntries> load(storage::ObjectStore& objects, const std::string& name,
                                                 const storage::ChunkKey* key = nullptr);
  storage::StoreResult<> store(storage::ObjectStore& objects, const std::string& name,
                               const storage::ChunkKey* key = nullptr) const;
};

// Writes the format of StateEntries entry by entry, for state that is too large to be copied.
class StateEntryWriter {
 public:
  explicit StateEntryWriter(const StateEntries& first);

  void add(std::string_view key, std::string_view value);

  OwnedBytes finish() &&;
  // Like StateEntries::store().
  storage::StoreResult<> store(storage::ObjectStore& objects, const std::string& name,
                               const storage::ChunkKey* key = nullptr) &&;

 private:
  OwnedBytes bytes_;
};

// The key of muir.tiered.secrets.key.file.
struct SecretsKey {
  static storage::StoreResult<SecretsKey> read(const std::string& path);  // Blocks.

  storage::ChunkKey key;
  std::string object;  // Each key has its own, so a broker with a wrong key replaces nothing.
};

}  // namespace muir::server
