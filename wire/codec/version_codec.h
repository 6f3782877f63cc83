#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/base/result.h"
#include "wire/codec/table.h"

namespace muir::wire {

// Returns the versions of a message together with those that Kafka 4.0 has removed (KIP-896).
VersionRange versions_with_removed(const MessageTable& table);

// Returns the version whose fields a message has after VersionCodec has decoded `version` of it.
inline std::int16_t schema_version(const MessageTable& table, std::int16_t version) {
  return std::max(version, table.versions.min);
}

// Decodes and encodes one request and its response in any of versions_with_removed().  A removed version is decoded to
// the oldest version of the schema, so code that reads or changes messages needs no case for it.
// Owner: that request.
class VersionCodec {
 public:
  explicit VersionCodec(std::int16_t version) : version_(version) {}

  // Like wire::decode().  The reader's bytes outlive this object.
  Result<> decode(const MessageTable& table, Reader& reader, void* out);

  // Like wire::encode(), but leaves out the fields that a removed version lacks, whatever their values.
  Result<> encode(const MessageTable& table, Writer& writer, const void* message) const;

  // A struct has the index of a field that only its removed version has in its leader epoch.  These return the bytes
  // for an index of decode(), and the index for bytes that encode() is to write.
  ByteView removed_field(std::int32_t index) const { return removed_fields_.at(static_cast<std::size_t>(index)); }
  std::int32_t add_removed_field(ByteView bytes) {
    removed_fields_.push_back(bytes);
    return static_cast<std::int32_t>(removed_fields_.size() - 1);
  }

 private:
  bool is_removed(const MessageTable& table) const;

  std::int16_t version_;
  std::vector<ByteView> removed_fields_;  // The values of fields that the schema does not have.
};

}  // namespace muir::wire
