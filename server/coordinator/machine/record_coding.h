#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "wire/base/bytes.h"
#include "wire/base/check.h"
#include "wire/codec/errc.h"
#include "wire/codec/typed_record.h"

// Reads and writes the keys and values of coordinator records: wire/codec/typed-records.md.
namespace muir::server {

template <wire::Message Message>
Result<Message> decode_body(wire::Reader& reader, std::int16_t version) {
  if (!Message::kVersions.contains(version)) return make_error_code(wire::Errc::unsupported_version);
  Message message;
  const auto decoded = wire::decode(Message::table(), reader, version, &message);
  if (!decoded) return decoded.error();
  return message;
}

// Returns nullopt for a tombstone.
template <wire::Message Value>
Result<std::optional<Value>> decode_value(std::optional<ByteView> bytes) {
  if (!bytes) return std::optional<Value>();
  wire::Reader reader(*bytes);
  const std::int16_t version = reader.read_int16();
  if (!reader.ok()) return reader.error();
  auto value = decode_body<Value>(reader, version);
  if (!value) return value.error();
  return std::optional<Value>(std::move(*value));
}

// Encoding cannot fail: the names came in requests, in fields of the same sizes.
template <wire::Message Message>
OwnedBytes encode_prefixed(std::int16_t prefix, std::int16_t version, const Message& message) {
  wire::Writer writer;
  writer.write_int16(prefix);
  const auto encoded = wire::encode(Message::table(), writer, version, &message);
  CHECK(encoded);
  const auto bytes = writer.bytes();
  return {bytes.begin(), bytes.end()};
}

template <wire::Message Key>
OwnedBytes encode_key(const Key& key) {
  return encode_prefixed(Key::kApiKey, 0, key);
}

template <wire::Message Value>
OwnedBytes encode_value(std::int16_t version, const Value& value) {
  return encode_prefixed(version, version, value);
}

}  // namespace muir::server
