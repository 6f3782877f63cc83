#include "server/schemas/schema_id.h"

#include "server/schemas/logical_values.h"

namespace muir::server {

std::optional<FramedPayload> FramedPayload::of(const wire::RecordView& record, bool is_key, std::string& buffer) {
  constexpr std::size_t kGuidBytes = 16;
  const wire::NullableBytes& bytes = is_key ? record.key : record.value;
  if (!bytes) return std::nullopt;
  wire::NullableBytes header;
  if (record.headers.size() > 0) {
    for (const wire::RecordHeader& one : record.headers)
      if (one.key == (is_key ? "__key_schema_id" : "__value_schema_id")) header = one.value;
  }
  ByteView rest = header.value_or(*bytes);
  FramedPayload framed;
  if (rest.size() >= kPrefixBytes && rest[0] == std::byte{0}) framed.id = load_big_endian<std::int32_t>(&rest[1]);
  if (header && rest.size() > kGuidBytes && rest[0] == std::byte{1}) framed.guid = as_text(rest.subspan(1, kGuidBytes));
  if (framed.id <= 0 && framed.guid.empty()) return std::nullopt;
  rest = rest.subspan(framed.guid.empty() ? kPrefixBytes : 1 + kGuidBytes);
  // A header also has Protobuf's message indexes, which belong before the payload.
  framed.payload = !header        ? rest
                   : rest.empty() ? *bytes
                                  : as_bytes(buffer.assign(as_text(rest)).append(as_text(*bytes)));
  return framed;
}

std::string FramedPayload::prefix_for(std::int32_t id) {
  std::byte bytes[kPrefixBytes] = {};
  store_big_endian(&bytes[1], id);
  return std::string(as_text(bytes));
}

std::string FramedPayload::id_text() const { return guid.empty() ? std::to_string(id) : uuid_to_text(guid); }

}  // namespace muir::server
