#include "server/tenancy/tenant/member_metadata.h"

#include <algorithm>

#include "wire/codec/any_message.h"
#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
#include "wire/schema/consumer_protocol_assignment.h"
#include "wire/schema/consumer_protocol_subscription.h"

namespace muir::server {
namespace {

constexpr std::size_t kVersionBytes = 2;

// A name of one letter takes three bytes, and sixteen as a view.
constexpr std::size_t kMemoryPerByte = 16;

std::optional<std::string> encoded(const wire::AnyMessage& message, std::int16_t declared, std::int16_t version) {
  wire::Writer writer;
  writer.write_int16(declared);
  if (!wire::encode(message.table(), writer, version, message.get())) return std::nullopt;
  return std::string(as_text(writer.bytes()));
}

}  // namespace

std::optional<std::string> translate_member_metadata(wire::EntityKind kind, ByteView bytes,
                                                     wire::EntityVisitor& visitor) {
  if (bytes.size() < kVersionBytes) return std::nullopt;
  const wire::MessageTable& table = kind == wire::EntityKind::member_subscription
                                        ? wire::ConsumerProtocolSubscription::table()
                                        : wire::ConsumerProtocolAssignment::table();
  const auto declared = load_big_endian<std::int16_t>(bytes.data());
  // Coordinators read the topics by version 0 whatever the declared version is, so a broken rest must not hide them.
  for (auto version = std::clamp(declared, table.versions.min, table.versions.max); version >= 0; --version) {
    wire::AnyMessage message(table);
    wire::Reader reader(bytes.subspan(kVersionBytes), bytes.size() * kMemoryPerByte);
    if (const auto decoded = wire::decode(table, reader, version, message.get()); !decoded) {
      // Older releases of Kafka do not limit the length of a list, and would find the names.
      if (decoded.error() == wire::Errc::length_out_of_range) return std::string();
      continue;
    }
    const auto before = encoded(message, declared, version);
    wire::visit_entities(table, version, message.get(), visitor);
    auto after = encoded(message, declared, version);
    if (after == before) return std::nullopt;
    // Encoding fails only if the visitor has made a name too long.  No names at all are safe then.
    return after ? after->append(as_text(bytes.last(reader.remaining()))) : std::string();
  }
  return std::nullopt;
}

}  // namespace muir::server
