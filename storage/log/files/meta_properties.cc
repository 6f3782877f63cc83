#include "storage/log/files/meta_properties.h"

#include <map>

#include "storage/disk/atomic_file.h"
#include "storage/log/files/checkpoint_file.h"
#include "wire/base/java_integer.h"
#include "wire/base/java_properties.h"
#include "wire/base/text.h"

namespace muir::storage {
namespace {

constexpr std::uint64_t kMetaPropertiesBytesMax = 64 << 10;

std::string meta_properties_path(const std::string& log_dir) {
  return log_dir + "/" + std::string(kMetaPropertiesFile);
}

}  // namespace

Result<MetaProperties> parse_meta_properties(std::string_view text) {
  const auto lines = parse_java_properties(text);
  if (!lines) return Errc::malformed_file;
  std::map<std::string, std::string> values;
  for (const PropertyLine& line : *lines) values[line.key] = line.value;
  const auto version = parse_java_integer<std::int32_t>(values["version"]);
  if (!version) return Errc::malformed_file;
  if (*version != 0 && *version != 1) return Errc::unsupported_file_version;

  MetaProperties properties;
  properties.cluster_id = values["cluster.id"];
  const std::string& node = values[*version == 0 ? "broker.id" : "node.id"];
  const auto node_id = parse_java_integer<std::int32_t>(node);
  // Version 0 may lack both.
  if (!node.empty() && (!node_id || *node_id < 0)) return Errc::malformed_file;
  if (*version == 1 && (node.empty() || properties.cluster_id.empty())) return Errc::malformed_file;
  if (node_id) properties.node_id = NodeId{*node_id};
  if (const std::string& directory = values["directory.id"]; !directory.empty()) {
    const auto id = Uuid::parse(directory);
    if (!id) return Errc::malformed_file;
    properties.directory_id = *id;
  }
  return properties;
}

std::string format_meta_properties(const MetaProperties& properties) {
  std::string text = "cluster.id=" + with_backslash_before(":=#!\\ ", properties.cluster_id) + "\n";
  if (properties.directory_id) text += "directory.id=" + properties.directory_id->to_string() + "\n";
  return text + "node.id=" + std::to_string(properties.node_id.value) + "\nversion=1\n";
}

Task<Result<std::optional<MetaProperties>>> read_meta_properties(Disk& disk, std::string log_dir) {
  const std::string path = meta_properties_path(log_dir);
  const auto bytes = co_await read_file(disk, path, kMetaPropertiesBytesMax);
  if (!bytes) co_return bytes.error();
  if (!*bytes) co_return std::optional<MetaProperties>{};
  auto properties = parse_meta_properties(as_text(**bytes));
  if (!properties) co_return properties.error();
  co_return std::optional(std::move(*properties));
}

Task<Result<void>> write_meta_properties(Disk& disk, std::string log_dir, MetaProperties properties) {
  const std::string path = meta_properties_path(log_dir);
  const std::string text = format_meta_properties(properties);
  const auto written = co_await write_text(disk, path, text);
  co_return written;
}

}  // namespace muir::storage
