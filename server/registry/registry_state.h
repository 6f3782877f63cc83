#pragma once

#include <optional>
#include <ranges>
#include <tuple>

#include "server/metadata/image/bucket_map.h"
#include "server/registry/stored_schema.h"

namespace muir::server {

// One record of `_schemas`: server/registry/schemas-topic.md.
struct RegistryRecord {
  static RegistryRecord of(const StoredSchema& schema);
  static RegistryRecord tombstone_of(const StoredSchema& schema);
  static RegistryRecord of_highest_id(std::string_view context, std::int32_t id);

  static RegistryRecord of_losses(std::string_view context, std::uint32_t sum);
  // `type` is CONFIG, MODE or DELETE_SUBJECT.  A null value gives a tombstone.
  static RegistryRecord of_subject(std::string_view type, const std::string& subject, const boost::json::value& value);

  std::string key;
  std::optional<std::string> value;
};

// The content of one registry.  Copies are cheap, and share what is unchanged.
class RegistryState {
 public:
  // By what the index is about, and then by subject and version.
  using Index = BucketMap<std::tuple<std::string, std::string, std::int32_t>, StoredSchemaPtr>;
  using Range = std::ranges::subrange<Index::Iterator>;

  // Skips a record that it cannot read, or that gives a known id to another schema.
  void apply(const RegistryRecord& record);

  // All of these include the versions that are softly deleted.
  StoredSchemaPtr find(const std::string& subject, std::int32_t version) const;
  Range versions_of(const std::string& subject) const { return entries(versions_, "", &subject); }
  Range with_prefix(const std::string& prefix) const;
  Range with_id(std::string_view context, std::int32_t id, const std::string* subject = nullptr) const;
  Range with_guid(const std::string& guid, const std::string* subject = nullptr) const {
    return entries(guids_, guid, subject);
  }
  Range referrers_of(const StoredSchema& schema) const;

  // Returns the subject's own value of CONFIG or MODE, or null.  The empty subject has the global one.
  boost::json::value setting(std::string_view type, std::string_view subject) const;
  std::size_t setting_bytes(std::string_view type, std::string_view subject) const;

  // Returns the subject for which this one is an alias, or itself.
  std::string target_of(const std::string& subject) const;

  std::int32_t highest_id(std::string_view context) const;
  std::uint32_t known_losses(std::string_view context) const;  // For these it has skipped ids.
  const BucketMap<std::string, std::int32_t>& contexts() const { return highest_ids_; }
  std::size_t memory_bytes() const { return memory_bytes_; }
  std::size_t work_done() const {
    return work_done_;
  }  // Counts the versions that records about whole subjects have visited.

 private:
  static Range entries(const Index& index, const std::string& group, const std::string* subject);

  void apply_schema(const std::string& subject, std::int32_t version, const boost::json::value& value);
  void apply_deletion(const std::string& subject, std::int64_t version_max);
  void apply_clearing(const std::string& subject);
  void apply_setting(const std::string& key, const std::optional<std::string>& value);
  void apply_alias(const std::string& subject, std::string_view alias);
  void note_id(std::string_view context, std::int32_t id);
  void update(const StoredSchemaPtr& schema, bool is_added);

  Index versions_, ids_, guids_, referrers_;
  BucketMap<std::string, Cow<std::string>> settings_;  // By type and subject.
  BucketMap<std::string, std::string> aliases_;
  BucketMap<std::string, std::int32_t> highest_ids_;  // By context.
  std::size_t memory_bytes_ = 0;
  std::size_t work_done_ = 0;
};

}  // namespace muir::server
