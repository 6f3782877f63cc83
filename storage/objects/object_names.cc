#include "storage/objects/object_names.h"

#include <charconv>

#include <fmt/format.h>

#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::storage {
namespace {

constexpr std::uint32_t kStoredBytesTag = 0;
constexpr std::uint32_t kPrefixTag = 1;
constexpr std::uint32_t kPathTag = 2;
constexpr std::uint32_t kEncryptedAtRestTag = 10'000;  // Muir's own.  The plug-in skips it.

constexpr std::size_t kUuidChars = 22;

std::string read_compact_text(wire::Reader& reader) {
  return std::string(reader.read_text(reader.read_uvarint() - 1U));
}

}  // namespace

std::optional<CustomMetadata> CustomMetadata::decode(const std::optional<OwnedBytes>& bytes) {
  CustomMetadata metadata;
  if (!bytes || bytes->empty()) return metadata;
  wire::Reader reader(*bytes);
  for (std::uint32_t left = reader.read_tagged_field_count(); left > 0 && reader.ok(); --left) {
    const std::uint32_t tag = reader.read_uvarint();
    wire::Reader field(reader.read_view(reader.read_uvarint()));
    if (tag == kStoredBytesTag) metadata.stored_bytes = field.read_varlong();
    if (tag == kPrefixTag) metadata.prefix = read_compact_text(field);
    if (tag == kPathTag) metadata.path = read_compact_text(field);
    if (tag == kEncryptedAtRestTag) metadata.is_encrypted_at_rest = field.read_bool();
    if (!field.ok()) return std::nullopt;
  }
  if (!reader.ok()) return std::nullopt;
  return metadata;
}

std::optional<OwnedBytes> CustomMetadata::encode() const {
  wire::Writer writer;
  std::uint8_t count = 0;
  writer.write_int8(0);
  const auto add = [&](std::uint32_t tag, const auto& write_value) {
    writer.write_uvarint(tag);
    const std::size_t start = writer.size();
    write_value();
    writer.insert_uvarint_size(start);
    ++count;
  };
  if (stored_bytes) add(kStoredBytesTag, [&] { writer.write_varlong(*stored_bytes); });
  if (prefix) add(kPrefixTag, [&] { writer.write_bytes(as_bytes(*prefix), true); });
  if (path) add(kPathTag, [&] { writer.write_bytes(as_bytes(*path), true); });
  if (is_encrypted_at_rest) add(kEncryptedAtRestTag, [&] { writer.write_bool(true); });
  if (count == 0) return std::nullopt;
  OwnedBytes bytes = writer.take();
  bytes.front() = std::byte{count};
  return bytes;
}

std::string object_path(const RemotePartition& partition, Offset start_offset, const Uuid& id) {
  return fmt::format("{}-{}/{}/{:020}-{}", partition.topic, partition.topic_id.to_string(), partition.partition.value,
                     start_offset.value, id.to_string());
}

std::string object_stem(const std::string& prefix, const RemotePartition& partition, const RemoteSegment& segment) {
  const CustomMetadata custom = CustomMetadata::decode(segment.custom_metadata).value_or(CustomMetadata{});
  return custom.prefix.value_or(prefix) +
         custom.path.value_or(object_path(partition, segment.start_offset, segment.id));
}

std::optional<ObjectName> ObjectName::parse(std::string_view name) {
  ObjectName parsed;
  for (const std::string_view suffix : {kLogObjectSuffix, kIndexesObjectSuffix, kManifestObjectSuffix}) {
    if (name.ends_with(suffix)) parsed.suffix = suffix;
  }
  name.remove_suffix(parsed.suffix.size());
  const std::size_t slash = name.find('/');
  if (parsed.suffix.empty() || slash == std::string_view::npos || slash <= kUuidChars + 1) return std::nullopt;
  const auto topic_id = Uuid::parse(name.substr(slash - kUuidChars, kUuidChars));
  const auto id = Uuid::parse(name.substr(name.size() - kUuidChars));
  if (!topic_id || !id) return std::nullopt;
  parsed.partition.topic = name.substr(0, slash - kUuidChars - 1);
  parsed.partition.topic_id = *topic_id;
  parsed.id = *id;
  const char* const end = name.data() + name.size();
  std::from_chars(name.data() + slash + 1, end, parsed.partition.partition.value);
  std::from_chars(name.data() + name.rfind('/') + 1, end, parsed.start_offset.value);
  if (parsed.partition.partition.value < 0 || parsed.start_offset.value < 0) return std::nullopt;
  if (object_path(parsed.partition, parsed.start_offset, parsed.id) != name) return std::nullopt;
  return parsed;
}

}  // namespace muir::storage
