#include <algorithm>

#include "server/registry/registry_request.h"

namespace muir::server {

namespace {

namespace json = boost::json;

// Records of a softly deleted schema are still read, so its references must not be deleted for good.
void require_unreferenced(RegistryRequest& request, const StoredSchema& schema, bool is_whole_subject) {
  for (const auto& [key, one] : request.state.referrers_of(schema)) {
    if ((!one->is_deleted || request.flag("permanent")) && !(is_whole_subject && one->subject == schema.subject))
      reject_call(RegistryCode::is_referenced, "The schema with the id {} refers to version {} of {}", one->id,
                  schema.version, schema.subject);
  }
}

// The highest id gets a record of its own, so that no id is given out again after compaction.
void remove_for_good(RegistryRequest& request, const RegistryRequest::Versions& versions) {
  const std::string& subject = versions.front()->subject;
  std::vector<RegistryRecord>& records = request.decision.records;
  records.push_back(RegistryRecord::of_highest_id(context_of(subject), request.state.highest_id(context_of(subject))));
  for (const StoredSchemaPtr& one : versions) records.push_back(RegistryRecord::tombstone_of(*one));
  if (versions.size() < request.versions_of(subject, true).size()) return;
  records.push_back(RegistryRecord::of_subject("DELETE_SUBJECT", subject, nullptr));
  for (const char* const type : {"CONFIG", "MODE"})
    if (!request.state.setting(type, subject).is_null())
      records.push_back(RegistryRecord::of_subject(type, subject, nullptr));
}

json::value delete_subject(RegistryRequest& request) {
  const std::string subject = request.subject(SubjectAccess::remove);
  const bool is_permanent = request.flag("permanent");
  const auto all = request.existing_versions_of(subject, true), live = request.versions_of(subject, false);
  if (!is_permanent && live.empty())
    reject_call(RegistryCode::subject_is_deleted, "Subject '{}' was soft deleted. It can only be deleted permanently",
                subject);
  if (is_permanent && !live.empty())
    reject_call(RegistryCode::subject_is_not_deleted,
                "Subject '{}' must be deleted softly before it is deleted permanently", subject);
  request.require_writable(subject);
  json::array numbers;
  for (const StoredSchemaPtr& one : is_permanent ? all : live) {
    require_unreferenced(request, *one, true);
    numbers.emplace_back(one->version);
  }
  if (is_permanent)
    remove_for_good(request, all);
  else
    request.decision.records.push_back(RegistryRecord::of_subject(
        "DELETE_SUBJECT", subject, {{"subject", subject}, {"version", all.back()->version}}));
  return numbers;
}

json::value delete_version(RegistryRequest& request) {
  const std::string subject = request.subject(SubjectAccess::remove);
  const bool is_permanent = request.flag("permanent");
  const StoredSchemaPtr schema = request.version_in_path(subject, true);
  if (!is_permanent && schema->is_deleted)
    reject_call(RegistryCode::version_is_deleted,
                "Version {} of '{}' was soft deleted. It can only be deleted permanently", schema->version, subject);
  if (is_permanent && !schema->is_deleted)
    reject_call(RegistryCode::version_is_not_deleted,
                "Version {} of '{}' must be deleted softly before it is deleted permanently", schema->version, subject);
  request.require_writable(subject);
  require_unreferenced(request, *schema, false);
  if (is_permanent) {
    remove_for_good(request, {schema});
  } else {
    StoredSchema deleted = *schema;
    deleted.is_deleted = true;
    request.decision.records.push_back(RegistryRecord::of(deleted));
  }
  return schema->version;
}

constexpr RegistryRoute kRemovalRoutes[] = {
    {"DELETE", "subjects/*", delete_subject},
    {"DELETE", "subjects/*/versions/*", delete_version},
};

}  // namespace

std::span<const RegistryRoute> removal_routes() { return kRemovalRoutes; }

}  // namespace muir::server
