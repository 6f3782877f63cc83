#include <ranges>
#include <set>

#include "server/registry/registry_request.h"
#include "server/registry/schema_metadata.h"
#include "server/schemas/logical_values.h"
#include "wire/base/java_integer.h"

namespace muir::server {

namespace {

namespace json = boost::json;

// A client that knows no contexts finds an id in the one that has its subject.
RegistryState::Range versions_with_id(RegistryRequest& request) {
  const std::int32_t id = parse_java_integer<std::int32_t>(request.names.front()).value_or(-1);
  const std::string subject = request.state.target_of(qualified_subject(request.parameter("subject"), request.context));
  const RegistryState::Range found = request.state.with_id(context_of(subject), id);
  if (!found.empty() || subject.empty() || !context_of(subject).empty()) return found;
  for (const auto& [context, highest] : request.state.contexts()) {
    request.spend();
    const std::string qualified = context + subject;
    if (!request.state.with_id(context, id, &qualified).empty()) return request.state.with_id(context, id);
  }
  return found;
}

// An id is readable if one of its subjects is.
StoredSchemaPtr first_readable(RegistryRequest& request, RegistryState::Range versions) {
  for (const auto& [key, schema] : versions)
    if (request.may(SubjectAccess::list, schema->subject)) return schema;
  if (!versions.empty())
    reject_call(RegistryCode::denied,
                "This needs the permission Describe on the topic of a subject that has the schema");
  request.decision.is_unknown_id = true;
  reject_call(RegistryCode::no_schema, "Schema {} not found", request.names.front());
}

json::value schema_without_subject(RegistryRequest& request, RegistryState::Range versions) {
  const StoredSchemaPtr schema = first_readable(request, versions);
  json::object out = request.response_of(schema);
  for (const char* const key : {"subject", "version", "id", "deleted"}) out.erase(key);
  if (request.flag("fetchMaxId")) out["maxId"] = request.state.highest_id(context_of(schema->subject));
  return out;
}

json::value get_by_id(RegistryRequest& request) { return schema_without_subject(request, versions_with_id(request)); }

json::value get_by_guid(RegistryRequest& request) {
  return schema_without_subject(request, request.state.with_guid(uuid_to_text(uuid_from_text(request.names.front()))));
}

RegistryRequest::Versions listed_versions(RegistryRequest& request, RegistryState::Range versions) {
  RegistryRequest::Versions listed;
  for (const auto& [key, schema] : versions) {
    request.spend();
    if (request.is_listed(*schema) && request.may(SubjectAccess::list, schema->subject)) listed.push_back(schema);
  }
  return listed;
}

RegistryRequest::Versions listed_with_id(RegistryRequest& request) {
  const RegistryState::Range versions = versions_with_id(request);
  first_readable(request, versions);
  return listed_versions(request, versions);
}

// The prefix ":*:" stands for all contexts.
RegistryRequest::Versions listed_with_prefix(RegistryRequest& request, std::string_view prefix) {
  const bool has_wildcard = prefix.starts_with(":*:");
  const std::string qualified = qualified_subject(prefix.substr(has_wildcard ? 3 : 0), request.context);
  const bool is_everywhere = has_wildcard && request.context.empty();
  auto listed = listed_versions(request, request.state.with_prefix(is_everywhere ? "" : qualified));
  std::erase_if(listed, [&](const StoredSchemaPtr& one) {
    const std::string_view context = context_of(one->subject);
    return is_everywhere ? !std::string_view(one->subject).substr(context.size()).starts_with(qualified)
                         : context != context_of(qualified);
  });
  return listed;
}

json::array subjects_of(const RegistryRequest::Versions& versions) {
  json::array names;
  for (const StoredSchemaPtr& one : versions)
    if (names.empty() || names.back().get_string() != one->subject) names.emplace_back(one->subject);
  return names;
}

json::value list_subjects(RegistryRequest& request) {
  const std::string_view prefix = request.parameter("subjectPrefix");
  json::array names;
  for (json::value& name : subjects_of(listed_with_prefix(request, prefix.empty() ? ":*:" : prefix)))
    if (!request.flag("deletedOnly") || request.versions_of(std::string(name.get_string()), false).empty())
      names.push_back(std::move(name));
  return request.page_of(std::move(names));
}

json::value list_schemas(RegistryRequest& request) {
  constexpr std::size_t kResponseWeight = 15;  // Limits the response to 32 MiB.
  const auto all = listed_with_prefix(request, request.parameter("subjectPrefix"));
  json::array indexes;
  for (std::size_t i = 0; i < all.size(); ++i)
    if (!request.flag("latestOnly") || i + 1 == all.size() || all[i + 1]->subject != all[i]->subject)
      indexes.emplace_back(i);
  json::value page = request.page_of(std::move(indexes));
  for (json::value& entry : page.get_array()) {
    const StoredSchemaPtr& schema = all[entry.get_uint64()];
    request.spend(kResponseWeight * schema->memory_bytes());
    entry = request.response_of(schema);
  }
  return page;
}

json::value list_uses_of_id(RegistryRequest& request) {
  json::array uses;
  for (const StoredSchemaPtr& one : listed_with_id(request))
    uses.push_back({{"subject", one->subject}, {"version", one->version}});
  return request.page_of(std::move(uses));
}

json::value list_versions(RegistryRequest& request) {
  json::array numbers;
  for (const StoredSchemaPtr& one : request.existing_versions_of(
           request.subject(SubjectAccess::read), request.flag("deleted") || request.flag("deletedOnly")))
    if (request.is_listed(*one)) numbers.emplace_back(one->version);
  return request.page_of(std::move(numbers));
}

json::value get_version(RegistryRequest& request) {
  return request.response_of(request.version_in_path(request.subject(SubjectAccess::read), request.flag("deleted")));
}

// The parameters `key` and `value` may be repeated, and arrive joined by commas.
json::value get_latest_with_metadata(RegistryRequest& request) {
  const auto versions = request.existing_versions_of(request.subject(SubjectAccess::read), request.flag("deleted"));
  for (const StoredSchemaPtr& one : std::views::reverse(versions)) {
    if (one->metadata.empty()) continue;
    std::string values;
    for (const auto key : std::views::split(request.parameter("key"), ',')) {
      request.spend(100 + 16 * one->metadata.size());
      values += metadata_property(one->metadata, {key.begin(), key.end()}) + ',';
    }
    if (values.empty() || values == std::string(request.parameter("value")) + ',') return request.response_of(one);
  }
  reject_call(RegistryCode::no_schema, "Schema not found");
}

json::value list_referrers(RegistryRequest& request) {
  const StoredSchemaPtr schema = request.version_in_path(request.subject(SubjectAccess::read), true);
  std::set<std::int32_t> ids;
  for (const StoredSchemaPtr& one : listed_versions(request, request.state.referrers_of(*schema))) ids.insert(one->id);
  return request.page_of(json::array(ids.begin(), ids.end()));
}

json::value list_contexts(RegistryRequest& request) {
  json::array names;
  names.emplace_back(".");
  for (const auto& [context, highest] : request.state.contexts()) {
    request.spend();
    if (!context.empty() && !listed_versions(request, request.state.with_prefix(context)).empty())
      names.emplace_back(context.substr(1, context.size() - 2));
  }
  return request.page_of(std::move(names));
}

json::value describe_scope(RegistryRequest& request) {
  const json::object clusters{{"kafka-cluster", request.caller.cluster_id},
                              {"schema-registry-cluster", "schema-registry"}};
  return {{"id", ""}, {"scope", {{"path", json::array()}, {"clusters", clusters}}}};
}

constexpr RegistryRoute kReadingRoutes[] = {
    {"GET", "schemas/ids/*", get_by_id},
    {"GET", "schemas/ids/*/schema", [](RegistryRequest& request) { return get_by_id(request).at("schema"); }},
    {"GET", "schemas/ids/*/subjects",
     [](RegistryRequest& request) { return request.page_of(subjects_of(listed_with_id(request))); }},
    {"GET", "schemas/ids/*/versions", list_uses_of_id},
    {"GET", "schemas/guids/*", get_by_guid},
    {"GET", "schemas", list_schemas},
    {"GET", "subjects", list_subjects},
    {"GET", "subjects/*/versions", list_versions},
    {"GET", "subjects/*/versions/*", get_version},
    {"GET", "subjects/*/versions/*/schema", [](RegistryRequest& request) { return get_version(request).at("schema"); }},
    {"GET", "subjects/*/versions/*/referencedby", list_referrers},
    {"GET", "subjects/*/metadata", get_latest_with_metadata},
    {"GET", "contexts", list_contexts},
    {"GET", "v1/metadata/id", describe_scope},
    {"GET", "v1/metadata/version",
     [](RegistryRequest&) { return json::value(R"({"version":"8.1.0","commitId":"muir"})"); }},
    {"GET", "schemas/types", [](RegistryRequest&) { return json::value(R"(["JSON","PROTOBUF","AVRO"])"); }},
    {"GET", "associations/resources/*/*", [](RegistryRequest&) { return json::value("[]"); }},
    {"GET", "", [](RegistryRequest&) { return json::value("{}"); }},
};

}  // namespace

std::span<const RegistryRoute> reading_routes() { return kReadingRoutes; }

}  // namespace muir::server
