#include <algorithm>
#include <set>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/client/schemas/subjects.h"
#include "server/schemas/payload_schema.h"
#include "server/schemas/subject_name.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

namespace json = boost::json;

// Its private functions throw an OperationError.
class SchemaImport {
 public:
  SchemaImport(const RegistryClient& from, const RegistryClient& to,
               const std::function<void(std::string_view)>& on_progress)
      : from_(from), to_(to), on_progress_(on_progress) {}

  operations::JsonResult run() {
    try {
      must(to_, {});
      const json::value subjects = must(from_, {.path = {"subjects"}, .query = {{"deleted", "true"}}});
      for (const json::value& name : list_in(subjects))
        if (name.is_string()) read_subject(std::string(name.get_string()));
      for (const auto& [key, version] : versions_) plan(key, 0);
      write();
      return json::object{{"subject_count", std::ssize(list_in(subjects))},
                          {"version_count", std::ssize(versions_)},
                          {"warnings", warnings_},
                          {"added_count", std::ranges::count_if(order_, [this](const Key& key) {
                             return versions_.at(key).is_missing;
                           })}};
    } catch (operations::OperationError& error) {
      error.message +=
          has_begun_ ? " The import is incomplete, and the registry may be in the mode IMPORT. Run the command again."
                     : " Nothing was imported.";
      return error;
    }
  }

 private:
  using Key = std::pair<std::string, std::int64_t>;

  struct Version {
    json::value content;
    bool is_deleted = false;
    bool is_planned = false;
    bool is_missing = false;
  };

  static const json::array& list_in(const json::value& response) {
    if (!response.is_array()) throw operations::unreachable("The registry has not sent a list. Check its URL.");
    return response.get_array();
  }

  // Returns null for the status 404, if it `may_be_absent`.
  json::value must(const RegistryClient& registry, const RegistryCall& wanted, bool may_be_absent = false) const {
    auto result = registry.call(wanted);
    if (result) return std::move(*result);
    if (may_be_absent && result.error().code == wire::ErrorCode::RESOURCE_NOT_FOUND) return nullptr;
    throw operations::OperationError{result.error().cause, result.error().code,
                                     fmt::format("{} /{} at the {}: {}{}", wanted.method, fmt::join(wanted.path, "/"),
                                                 &registry == &from_ ? "source" : "cluster", result.error().message,
                                                 result.error().message.ends_with('.') ? "" : ".")};
  }

  static RegistryCall version_call(const Key& key, const char* method = "GET") {
    return {method, {"subjects", key.first, "versions", std::to_string(key.second)}, {{"deleted", "true"}}};
  }

  static RegistryCall setting_call(const char* method, const char* setting, const std::string& scope,
                                   const json::value& body = nullptr) {
    RegistryCall wanted{method, {setting}, {}, body.is_null() ? "" : json::serialize(body)};
    if (!scope.empty()) wanted.path.push_back(scope);
    if (!body.is_null()) wanted.query["force"] = "true";
    return wanted;
  }

  void read_subject(const std::string& subject) {
    on_progress_(fmt::format("Read {} versions", versions_.size()));
    const json::value all = must(from_, {.path = {"subjects", subject, "versions"}, .query = {{"deleted", "true"}}});
    const json::value live = must(from_, {.path = {"subjects", subject, "versions"}}, true);
    for (const json::value& number : list_in(all)) {
      const Key key(subject, number.is_int64() ? number.get_int64() : 0);
      versions_[key] = {must(from_, version_call(key)),
                        live.is_null() || std::ranges::count(list_in(live), number) == 0};
    }
    for (const std::string& scope : {std::string(), std::string(context_of(subject)), subject})
      if (!configs_.contains(scope)) configs_[scope] = must(from_, setting_call("GET", "config", scope), true);
  }

  // Puts a version after those that it refers to, and compares it with the destination.
  void plan(const Key& key, std::size_t depth) {
    const auto found = versions_.find(key);
    if (found == versions_.end() || depth > kSchemaReferencesMax || std::exchange(found->second.is_planned, true))
      return;
    Version& version = found->second;
    const std::string context(context_of(key.first));
    for (const json::value& one : json_members::list(version.content, "references"))
      plan({qualified_subject(json_members::text(one, "subject"), context),
            json_members::integer(one, "version").value_or(0)},
           depth + 1);
    on_progress_(fmt::format("Compared {} of {} versions", order_.size(), versions_.size()));
    const auto id = json_members::integer(version.content, "id").value_or(0);
    const json::value same_version = must(to_, version_call(key), true);
    const json::value same_id =
        must(to_, {.path = {"schemas", "ids", std::to_string(id)}, .query = {{"subject", context}}}, true);
    if (!same_version.is_null() && json_members::integer(same_version, "id") != id)
      throw operations::refused(wire::ErrorCode::DUPLICATE_RESOURCE, "",
                                fmt::format("Version {} of {} has another id in this cluster.", key.second, key.first));
    if (!same_id.is_null() && json_members::text(same_id, "schema") != json_members::text(version.content, "schema"))
      throw operations::refused(wire::ErrorCode::DUPLICATE_RESOURCE, "",
                                fmt::format("The id {} of {} has another schema in this cluster.", id, key.first));
    version.is_missing = same_version.is_null();
    version.is_deleted &= json_members::find(same_version, "deleted") == nullptr;
    if (version.is_deleted && !version.is_missing)
      warnings_.emplace_back(
          fmt::format("Version {} of {} is now softly deleted, as at the source.", key.second, key.first));
    order_.push_back(key);
  }

  // In the mode IMPORT, no application can take an id that is still to come.
  void write() {
    has_begun_ = true;
    std::map<std::string, json::value> modes;
    for (const auto& [scope, config] : configs_) {
      if (context_of(scope) != scope) continue;
      modes[scope] = must(to_, setting_call("GET", "mode", scope), true);
      must(to_, setting_call("PUT", "mode", scope, json::object{{"mode", "IMPORT"}}));
    }
    for (std::size_t done = 0; const Key& key : order_) {
      on_progress_(fmt::format("Imported {} of {} versions", done++, order_.size()));
      if (versions_[key].is_missing)
        must(to_, {"POST", {"subjects", key.first, "versions"}, {}, json::serialize(versions_[key].content)});
    }
    for (auto key = order_.rbegin(); key != order_.rend(); ++key)
      if (versions_[*key].is_deleted) must(to_, version_call(*key, "DELETE"));
    for (auto& [scope, config] : configs_) {
      const std::string level(json_members::text(config, "compatibilityLevel"));
      if (level.empty()) continue;
      const json::value own = must(to_, setting_call("GET", "config", scope), true);
      if (const auto old = json_members::text(own, "compatibilityLevel"); !old.empty() && old != level)
        warnings_.emplace_back(fmt::format("The level of {} has changed from {} to {}.",
                                           scope.empty() ? "the registry" : scope, old, level));
      config.get_object()["compatibility"] = level;
      config.get_object().erase("alias");
      must(to_, setting_call("PUT", "config", scope, config));
    }
    for (const auto& [scope, mode] : modes)
      must(to_, json_members::text(mode, "mode").starts_with("READONLY") ? setting_call("PUT", "mode", scope, mode)
                                                                         : setting_call("DELETE", "mode", scope));
  }

  const RegistryClient& from_;
  const RegistryClient& to_;
  const std::function<void(std::string_view)>& on_progress_;
  std::map<Key, Version> versions_;
  std::vector<Key> order_;
  std::map<std::string, json::value> configs_;  // By subject or context.
  json::array warnings_;
  bool has_begun_ = false;
};

}  // namespace

operations::JsonResult import_schemas(const RegistryClient& from, const RegistryClient& to,
                                      const std::function<void(std::string_view)>& on_progress) {
  return SchemaImport(from, to, on_progress).run();
}

}  // namespace muir::server
