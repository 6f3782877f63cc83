#include "wire/codec/version_codec.h"

#include <span>
#include <string_view>

#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::wire {
namespace {

// DescribeDelegationToken.  Of later APIs, Kafka has removed only unstable versions and those between its own nodes.
constexpr std::int16_t kLastApiWithRemovedVersions = 41;

// A field of a schema's oldest version that the versions before `since` do not have.
struct AddedField {
  std::string_view message;
  std::string_view name;
  std::int16_t since;
};

// Version 0 of DescribeConfigsResponse has the boolean is_default in the place of config_source, which then holds it.
constexpr AddedField kAddedFields[] = {
    {"CreateAclsRequest", "resource_pattern_type", 1},
    {"CreateTopicsRequest", "validate_only", 1},
    {"CreateTopicsResponse", "error_message", 1},
    {"CreateTopicsResponse", "throttle_time_ms", 2},
    {"DeleteAclsRequest", "pattern_type_filter", 1},
    {"DeleteAclsResponse", "pattern_type", 1},
    {"DeleteTopicsResponse", "throttle_time_ms", 1},
    {"DescribeAclsRequest", "pattern_type_filter", 1},
    {"DescribeAclsResponse", "pattern_type", 1},
    {"DescribeConfigsRequest", "include_synonyms", 1},
    {"DescribeConfigsResponse", "synonyms", 1},
    {"FetchRequest", "isolation_level", 4},
    {"FetchRequest", "max_bytes", 3},
    {"FetchResponse", "aborted_transactions", 4},
    {"FetchResponse", "last_stable_offset", 4},
    {"FetchResponse", "throttle_time_ms", 1},
    {"ListOffsetsResponse", "offset", 1},
    {"ListOffsetsResponse", "timestamp", 1},
    {"OffsetCommitRequest", "generation_id_or_member_epoch", 1},
    {"OffsetCommitRequest", "member_id", 1},
    {"OffsetCommitRequest", "retention_time_ms", 2},
    {"OffsetForLeaderEpochRequest", "current_leader_epoch", 2},
    {"OffsetForLeaderEpochResponse", "leader_epoch", 1},
    {"OffsetForLeaderEpochResponse", "throttle_time_ms", 2},
    {"ProduceRequest", "transactional_id", 3},
    {"ProduceResponse", "log_append_time_ms", 2},
    {"ProduceResponse", "throttle_time_ms", 1},
};
static_assert(std::ranges::is_sorted(kAddedFields, {}, &AddedField::message));

// A field that only one removed version has.  It names no resource, so its bytes are kept as they are.  Their index is
// stored in `holder`, an int32 of a later version with the default -1, and so moves with the struct.
struct RemovedField {
  std::string_view message;
  std::int16_t version;
  std::string_view after;
  std::string_view holder;
  std::size_t bytes;  // Of one element, if it is an array.
  bool is_array;
};

constexpr RemovedField kRemovedFields[] = {
    {"ListOffsetsRequest", 0, "timestamp", "current_leader_epoch", 4, false},            // max_num_offsets
    {"ListOffsetsResponse", 0, "error_code", "leader_epoch", 8, true},                   // old_style_offsets
    {"OffsetCommitRequest", 1, "committed_offset", "committed_leader_epoch", 8, false},  // commit_timestamp
};

// One removed version of a message.  No such version is flexible, and all its structs are elements of arrays.
class RemovedVersion {
 public:
  RemovedVersion(const MessageTable& table, std::int16_t version)
      : version_(version),
        oldest_{table.versions.min, false},
        added_(std::ranges::equal_range(kAddedFields, table.name, {}, &AddedField::message)) {
    for (const RemovedField& field : kRemovedFields)
      if (field.version == version && field.message == table.name) removed_ = &field;
  }

  void read(Reader& reader, const StructTable& table, std::byte* object, std::vector<ByteView>& kept) const {
    for (const FieldTable& field : table.fields) {
      if (!has(field)) continue;
      if (field.structure == nullptr) {
        detail::read_struct(reader, only(table, field), oldest_, object);
      } else {
        read_structs(reader, field, object + field.offset, kept);
      }
      if (removed_ == nullptr || removed_->after != field.name || !reader.charge(2 * sizeof(ByteView))) continue;
      const std::int32_t count = removed_->is_array ? reader.read_count(false, removed_->bytes, 1) : 1;
      if (count == Reader::kNull) return reader.fail(Errc::null_not_allowed);
      holder_in(table, object) = static_cast<std::int32_t>(kept.size());
      kept.push_back(reader.read_view(static_cast<std::size_t>(count) * removed_->bytes));
    }
  }

  void write(Writer& writer, const StructTable& table, std::byte* object, std::span<const ByteView> kept) const {
    for (const FieldTable& field : table.fields) {
      if (!has(field)) continue;
      if (field.structure == nullptr) {
        detail::write_struct(writer, only(table, field), oldest_, object);
      } else {
        write_structs(writer, field, object + field.offset, kept);
      }
      if (removed_ == nullptr || removed_->after != field.name) continue;
      const auto index = static_cast<std::size_t>(holder_in(table, object));
      const ByteView value = index < kept.size() ? kept[index] : ByteView();
      if (removed_->is_array) writer.write_count(value.size() / removed_->bytes, false);
      if (!removed_->is_array && value.empty()) return writer.fail(Errc::null_not_allowed);
      writer.write_view(value);
    }
  }

 private:
  bool has(const FieldTable& field) const {
    const auto is_later = [&](const AddedField& added) { return added.since > version_ && added.name == field.name; };
    return field.versions.contains(oldest_.version) && std::ranges::none_of(added_, is_later);
  }

  static StructTable only(StructTable table, const FieldTable& field) {
    table.fields = std::span(&field, 1);
    return table;
  }

  std::int32_t& holder_in(const StructTable& table, std::byte* object) const {
    const auto holder = std::ranges::find(table.fields, removed_->holder, &FieldTable::name);
    return *reinterpret_cast<std::int32_t*>(object + holder->offset);
  }

  void read_structs(Reader& reader, const FieldTable& field, void* array, std::vector<ByteView>& kept) const {
    const std::int32_t count = reader.read_count(false, 1, field.array->element_size);
    if (count == Reader::kNull && !field.nullable.contains(oldest_.version)) return reader.fail(Errc::null_not_allowed);
    if (count == Reader::kNull) return field.optional->reset(array);
    if (field.optional != nullptr) array = field.optional->emplace(array);
    auto* element = static_cast<std::byte*>(field.array->resize(array, static_cast<std::size_t>(count)));
    for (std::int32_t i = 0; i < count && reader.ok(); ++i, element += field.array->element_size)
      read(reader, *field.structure, element, kept);
  }

  void write_structs(Writer& writer, const FieldTable& field, void* array, std::span<const ByteView> kept) const {
    if (field.optional != nullptr) array = field.optional->find(array);
    if (array == nullptr && !field.nullable.contains(oldest_.version)) return writer.fail(Errc::null_not_allowed);
    if (array == nullptr) return writer.write_null(false);
    const std::size_t count = field.array->count(array);
    writer.write_count(count, false);
    auto* element = static_cast<std::byte*>(field.array->elements(array));
    for (std::size_t i = 0; i < count && writer.ok(); ++i, element += field.array->element_size)
      write(writer, *field.structure, element, kept);
  }

  std::int16_t version_;
  detail::Context oldest_;
  std::span<const AddedField> added_;
  const RemovedField* removed_ = nullptr;
};

}  // namespace

VersionRange versions_with_removed(const MessageTable& table) {
  const bool is_of_api = table.type == MessageType::request || table.type == MessageType::response;
  if (!is_of_api || table.api_key > kLastApiWithRemovedVersions) return table.versions;
  return {0, table.versions.max};
}

bool VersionCodec::is_removed(const MessageTable& table) const {
  return version_ < table.versions.min && versions_with_removed(table).contains(version_);
}

Result<> VersionCodec::decode(const MessageTable& table, Reader& reader, void* out) {
  if (!is_removed(table)) return wire::decode(table, reader, version_, out);
  table.destroy(out);
  table.construct(out);
  RemovedVersion(table, version_).read(reader, *table.body, static_cast<std::byte*>(out), removed_fields_);
  if (!reader.ok()) return reader.error();
  return ok();
}

Result<> VersionCodec::encode(const MessageTable& table, Writer& writer, const void* message) const {
  if (!is_removed(table)) return wire::encode(table, writer, version_, message);
  // The accessors of a table have no const form.  Nothing is changed.
  auto* const object = static_cast<std::byte*>(const_cast<void*>(message));
  RemovedVersion(table, version_).write(writer, *table.body, object, removed_fields_);
  if (!writer.ok()) return writer.error();
  return ok();
}

}  // namespace muir::wire
