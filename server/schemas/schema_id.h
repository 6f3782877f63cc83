#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "wire/record/record.h"

namespace muir::server {

// A key or a value of Confluent's serializers.  It begins with byte 0 and a schema id, unless a header has that, or
// byte 1 and a GUID.
struct FramedPayload {
  static constexpr std::size_t kPrefixBytes = 5;

  // Returns nothing for null and for other bytes.  The result views `record` and `buffer`.
  static std::optional<FramedPayload> of(const wire::RecordView& record, bool is_key, std::string& buffer);

  // Returns the bytes that precede a payload.
  static std::string prefix_for(std::int32_t id);

  std::string id_text() const;

  std::int32_t id = 0;
  std::string_view guid;  // 16 bytes, if the id is 0.
  ByteView payload;
};

}  // namespace muir::server
