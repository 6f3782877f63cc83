#include "server/kraft/quorum/log/unsupported_metadata.h"

#include <fmt/format.h>

#include "server/metadata/image/record_codec.h"
#include "server/metadata/image/supported_features.h"
#include "wire/schema/feature_level_record.h"

namespace muir::server {
namespace {

constexpr std::string_view kRemedy = "run a release of Muir or Apache Kafka that supports it on this node";

// `error` is that of read_record_head().
std::optional<std::string> unknown_head(ByteView frame, const Error& error) {
  if (error == MetadataErrc::malformed_record) return std::nullopt;
  wire::Reader reader(frame);
  const auto frame_version = reader.read_uvarint();
  const auto type = reader.read_uvarint();
  const auto version = reader.read_uvarint();
  std::string what = fmt::format("version {} of record type {}", version, type);
  if (error == MetadataErrc::unknown_record) what = fmt::format("record type {}", type);
  if (error == MetadataErrc::unknown_frame) what = fmt::format("frame version {}", frame_version);
  return fmt::format("The metadata log has {}, which this version does not know: {}", what, kRemedy);
}

}  // namespace

std::optional<std::string> unsupported_level(std::string_view feature, FeatureLevel level) {
  const auto found = supported_features().find(feature);
  const FeatureRange range = found == supported_features().end() ? FeatureRange{} : found->second;
  if (range.contains(level)) return std::nullopt;
  const std::string supported =
      range.max == 0 ? "does not know this feature" : fmt::format("supports only {} to {}", range.min, range.max);
  return fmt::format("The cluster has {} {}, but this version {}: {}", feature, level, supported, kRemedy);
}

std::optional<std::string> unsupported_record(std::span<const ByteView> records, bool is_controller) {
  for (const ByteView frame : records) {
    const auto head = read_record_head(frame);
    if (!head) return unknown_head(frame, head.error());
    if (head->type != MetadataRecordType::FEATURE_LEVEL_RECORD) continue;
    const auto record = decode_record<wire::FeatureLevelRecord>(*head);
    if (!record || (!is_controller && record->name != kMetadataVersionFeature)) continue;
    if (auto why = unsupported_level(record->name, record->feature_level)) return why;
  }
  return std::nullopt;
}

}  // namespace muir::server
