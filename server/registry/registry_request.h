#pragma once

#include <span>

#include "server/registry/registry_api.h"

namespace muir::server {

// One call, and the steps that its routes share.  They throw a RegistryError.
class RegistryRequest {
 public:
  using Json = boost::json::value;
  using Versions = std::vector<StoredSchemaPtr>;

  struct NeedsThread {};  // Thrown on a shard.

  RegistryRequest(const RegistryView& view, const RegistryCall& call, const RegistryCaller& from)
      : state(view.state), caller(from), parsed_(*view.parsed), call_(call) {}

  std::string_view parameter(std::string_view name) const;
  bool flag(std::string_view name) const;
  boost::json::object body();
  Json page_of(boost::json::array all) const;  // Applies `offset` and `limit`.

  // Returns the subject in the path, after checking it and the permission.  A context alone is a subject only for
  // settings.  Except for them, an alias stands for its target, and both need the permission.
  std::string subject(SubjectAccess access, bool is_of_setting = false);
  std::string checked_name(std::string_view given, std::string_view in_context, bool may_be_context) const;
  bool may(SubjectAccess access, const std::string& subject);
  void require(SubjectAccess access, const std::string& subject);
  // Returns a subject that the schema refers to, also indirectly, and that the caller may not read.  Empty if none.
  std::string unreadable_reference(const StoredSchema& schema);

  Versions versions_of(const std::string& subject, bool with_deleted);
  Versions existing_versions_of(const std::string& subject, bool with_deleted);  // At least one.
  StoredSchemaPtr version_in_path(const std::string& subject, bool with_deleted);
  bool is_listed(const StoredSchema& schema) const;  // By `deleted` and `deletedOnly`.

  // These return what holds for a subject: its own setting, that of its context, or the global one.
  boost::json::object config_of(const std::string& subject);
  std::string mode_of(const std::string& subject);
  void require_writable(const std::string& subject);

  boost::json::object response_of(const StoredSchemaPtr& schema);  // In the `format` of the call.
  SchemaResult<PayloadSchemaPtr> parse(const StoredSchemaPtr& schema);
  std::string digest_of(const StoredSchemaPtr& schema, PayloadSchema::Form form);

  // Counts work, in the bytes that could be copied in its time.
  void spend(std::size_t bytes = 100);
  void leave_shard() const;

  const RegistryState& state;
  const RegistryCaller& caller;
  std::string context;                  // From the prefix /contexts/NAME.
  std::vector<std::string_view> names;  // The segments that the route has as "*".
  RegistryDecision decision;

 private:
  Json setting(std::string_view type, std::string_view scope);

  ParsedSchemas& parsed_;
  const RegistryCall& call_;
  std::size_t spent_bytes_ = 0;
};

struct RegistryRoute {
  std::string_view method;
  std::string_view path;
  boost::json::value (*handle)(RegistryRequest& request);  // A string is sent without quotes.
};

std::span<const RegistryRoute> reading_routes();
std::span<const RegistryRoute> registration_routes();
std::span<const RegistryRoute> removal_routes();
std::span<const RegistryRoute> setting_routes();

}  // namespace muir::server
