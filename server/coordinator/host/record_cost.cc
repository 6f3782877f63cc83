#include "server/coordinator/host/record_cost.h"

#include <cstddef>
#include <iterator>
#include <map>
#include <utility>

#include "server/tenancy/tenant/tenant_settings.h"
#include "wire/codec/any_message.h"
#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"
#include "wire/schema/group_metadata_key.h"
#include "wire/schema/legacy_offset_commit_key.h"
#include "wire/schema/offset_commit_key.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

// The nodes of maps that hold a record or an element of its arrays, in the machine and in the ledger.
constexpr std::int64_t kOffsetMemoryBytes = 320;
constexpr std::int64_t kRecordMemoryBytes = 512;
constexpr std::int64_t kElementMemoryBytes = 128;
constexpr std::int64_t kRecordFramingBytes = 12;

// A note that grows by a few bytes does not count as more state.
constexpr std::int64_t kNoteStepBytes = 128;

using ValueTables = std::map<std::pair<StateTopicKind, std::int16_t>, const wire::MessageTable*>;

ValueTables collect_value_tables() {
  ValueTables tables;
  for (const wire::MessageTable* const table : wire::all_messages()) {
    if (table->type != wire::MessageType::coordinator_value) continue;
    StateTopicKind topic = StateTopicKind::groups;
    if (table->name == "TransactionLogValue") topic = StateTopicKind::transactions;
    if (table->name == "ShareSnapshotValue" || table->name == "ShareUpdateValue") topic = StateTopicKind::shares;
    tables[{topic, table->api_key}] = table;
  }
  return tables;
}

const wire::MessageTable* find_value_table(StateTopicKind topic, std::int16_t type) {
  static const ValueTables kTables = collect_value_tables();
  const auto found = kTables.find({topic, type});
  return found == kTables.end() ? nullptr : found->second;
}

std::int64_t count_elements(const wire::StructTable& table, void* object) {
  std::int64_t total = 0;
  for (const wire::FieldTable& field : table.fields) {
    void* at = static_cast<std::byte*>(object) + field.offset;
    if (field.optional != nullptr) at = field.optional->find(at);
    if (at == nullptr) continue;
    if (field.array == nullptr) {
      if (field.structure != nullptr) total += count_elements(*field.structure, at);
      continue;
    }
    const std::size_t count = field.array->count(at);
    total += static_cast<std::int64_t>(count);
    auto* const elements = static_cast<std::byte*>(field.array->elements(at));
    for (std::size_t i = 0; field.structure != nullptr && i < count; ++i)
      total += count_elements(*field.structure, elements + (i * field.array->element_size));
  }
  return total;
}

std::int64_t count_elements(const wire::MessageTable& table, ByteView value) {
  wire::Reader reader(value);
  const std::int16_t version = reader.read_int16();
  wire::AnyMessage message(table);
  return wire::decode(table, reader, version, message.get()) ? count_elements(*table.body, message.get()) : 0;
}

}  // namespace

std::optional<StateKey> StateKey::parse(StateTopicKind topic, ByteView key) {
  wire::Reader reader(key);
  StateKey parsed;
  parsed.type = reader.read_int16();
  parsed.id = reader.read_text(reader.read_uint16());
  parsed.rest = reader.read_text(reader.remaining());
  if (!reader.ok() || find_value_table(topic, parsed.type) == nullptr) return std::nullopt;
  if (topic == StateTopicKind::groups && parsed.type == wire::LegacyOffsetCommitKey::kApiKey)
    parsed.type = wire::OffsetCommitKey::kApiKey;
  return parsed;
}

std::string_view tenant_prefix_in(std::string_view id) {
  const std::size_t first = id.substr(0, TenantSettings::kNameBytesMax + 1).find('_');
  if (first == 0 || first == std::string_view::npos) return {};
  if (!id.substr(first).starts_with("__") && encrypted_tenant_of(id).empty()) return {};
  return id.substr(0, id.find('_', first + 1) + 1);
}

RecordCost cost_of_record(StateTopicKind topic, const StateKey& key, ByteView value) {
  const std::int64_t key_bytes = std::ssize(key.id) + std::ssize(key.rest);
  const std::int64_t value_bytes = std::ssize(value);
  RecordCost cost{2 * key_bytes, kRecordFramingBytes + key_bytes + value_bytes};
  const bool is_of_group = topic == StateTopicKind::groups;
  if (is_of_group && key.type == wire::OffsetCommitKey::kApiKey) {
    cost.memory += kOffsetMemoryBytes + (value_bytes / kNoteStepBytes * kNoteStepBytes);
  } else if (is_of_group && key.type == wire::GroupMetadataKey::kApiKey) {
    cost.memory += kRecordMemoryBytes + value_bytes;  // The machine counts the members of classic groups too.
  } else {
    const std::int64_t elements = kElementMemoryBytes * count_elements(*find_value_table(topic, key.type), value);
    // Only partitions add to a transaction, so that its end never needs room.  Groups copy names into indexes.
    cost.memory += kRecordMemoryBytes + elements + (topic == StateTopicKind::transactions ? elements : 2 * value_bytes);
  }
  return cost;
}

}  // namespace muir::server
