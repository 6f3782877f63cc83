#include "server/client/schemas/subjects.h"

#include "server/config/name_flaws.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

namespace json = boost::json;

json::object summary_of(const json::value& version) {
  const std::string_view type = json_members::text(version, "schemaType");
  const json::value* const deleted = json_members::find(version, "deleted");
  return {{"subject", json_members::text(version, "subject")},
          {"version", json_members::integer(version, "version").value_or(0)},
          {"id", json_members::integer(version, "id").value_or(0)},
          {"type", type.empty() ? "AVRO" : type},
          {"is_deleted", deleted != nullptr && *deleted == true}};
}

}  // namespace

operations::JsonResult list_subjects(const RegistryClient& registry, bool with_deleted) {
  json::array rows;
  for (std::size_t page_size = 1000, count = page_size; count == page_size;) {
    auto page = registry.call({.path = {"schemas"},
                               .query = {{"subjectPrefix", ":*:"},
                                         {"latestOnly", "true"},
                                         {"deleted", with_deleted ? "true" : "false"},
                                         {"offset", std::to_string(rows.size())},
                                         {"limit", std::to_string(page_size)}}});
    if (page.error().code == wire::ErrorCode::INVALID_REQUEST && page_size > 10) {  // The schemas are large.
      count = page_size /= 10;
      continue;
    }
    if (!page) return page;
    if (!page->is_array()) return operations::unreachable("The registry has not sent a list.");
    count = page->get_array().size();
    if (count > 0 && !rows.empty() && rows.front() == summary_of(page->at(0))) break;  // It ignores the offset.
    for (const json::value& one : page->get_array()) rows.push_back(summary_of(one));
  }
  json::object result;
  result["subjects"] = std::move(rows);
  return result;
}

operations::OperationResult<> check_subject_name(const RegistryClient& registry, const std::string& subject) {
  const std::string_view why = flaw_of_name(subject);
  if (why.empty() || registry.call({.path = {"subjects", subject, "versions"}})) return {};
  return operations::invalid_argument("The subject '" + subject + "' is not created: " + std::string(why) + ".");
}

operations::JsonResult describe_subject(const RegistryClient& registry, const std::string& subject,
                                        const std::string& version) {
  auto found = registry.call({.path = {"subjects", subject, "versions", version},
                              .query = {{"deleted", version == "latest" ? "false" : "true"}}});
  if (!found) return found;
  const auto versions = registry.call({.path = {"subjects", subject, "versions"}});
  const auto config = registry.call({.path = {"config", subject}, .query = {{"defaultToGlobal", "true"}}});
  const auto references = json_members::list(*found, "references");
  json::object result = summary_of(*found);
  result["schema"] = json_members::text(*found, "schema");
  result["references"] = json::array(references.begin(), references.end());
  result["versions"] = versions && versions->is_array() ? *versions : json::array();
  result["compatibility"] = config ? json_members::text(*config, "compatibilityLevel") : "";
  return result;
}

operations::JsonResult delete_versions(const RegistryClient& registry, const std::string& subject,
                                       const std::string& version, bool is_permanent) {
  RegistryCall wanted{"DELETE", {"subjects", subject}, {{"permanent", is_permanent ? "true" : "false"}}};
  if (!version.empty()) wanted.path.insert(wanted.path.end(), {"versions", version});
  auto deleted = registry.call(wanted);
  if (!deleted) return deleted;
  return json::object{{"subject", subject}, {"versions", deleted->is_array() ? *deleted : json::array(1, *deleted)}};
}

}  // namespace muir::server
