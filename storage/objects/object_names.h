#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "storage/tiering/remote_segment.h"

namespace muir::storage {

inline constexpr std::string_view kLogObjectSuffix = ".log";
inline constexpr std::string_view kIndexesObjectSuffix = ".indexes";
inline constexpr std::string_view kManifestObjectSuffix = ".rsm-manifest";

// The fields of RemoteSegment::custom_metadata.  Format: storage/objects/remote-segment.md.
struct CustomMetadata {
  std::optional<std::int64_t> stored_bytes;
  std::optional<std::string> prefix;
  std::optional<std::string> path;
  bool is_encrypted_at_rest = false;

  // Returns nothing for malformed bytes.  Skips unknown fields.
  static std::optional<CustomMetadata> decode(const std::optional<OwnedBytes>& bytes);
  // Returns nothing if no field is set.
  std::optional<OwnedBytes> encode() const;

  bool operator==(const CustomMetadata&) const = default;
};

// Returns the name of a segment's objects without prefix and suffix.
std::string object_path(const RemotePartition& partition, Offset start_offset, const Uuid& id);

// Returns the name of a segment's objects without suffix.  The custom metadata overrides the prefix and the path.
std::string object_stem(const std::string& prefix, const RemotePartition& partition, const RemoteSegment& segment);

// The parts of an object's name.
struct ObjectName {
  RemotePartition partition;
  Offset start_offset;
  Uuid id;
  std::string_view suffix;  // One of the three constants.

  // Parses a name without its prefix.  Returns nothing if the object is not part of a segment.
  static std::optional<ObjectName> parse(std::string_view name);
};

}  // namespace muir::storage
