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
      for (const auto& [context, id] : highest_ids_) remove_placeholder(context);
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
          !has_begun_ ? " Nothing was imported."
          : try_to_end()
              ? " The import is incomplete. Run the command again."
              : " The import is incomplete, and the registry may be in the mode IMPORT. Run the command again.";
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

  static constexpr std::string_view kPlaceholder = "muir.import.placeholder";

  [[noreturn]] static void fail(operations::OperationError error) { throw std::move(error); }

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

  // Returns why the cluster has rejected the change as not valid.  Any other failure ends the import.
  std::optional<operations::OperationError> try_change(const RegistryCall& wanted) const {
    const auto result = to_.call(wanted);
    if (result) return std::nullopt;
    if (result.error().code != wire::ErrorCode::INVALID_REQUEST) fail(result.error());
    return result.error();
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
    for (const std::string& scope : {std::string(), std::string(context_of(subject)), subject}) {
      if (configs_.contains(scope)) continue;
      configs_[scope] = must(from_, setting_call("GET", "config", scope), true);
      // Not every registry has modes, and some report the global one for each subject.
      if (const auto mode = from_.call(setting_call("GET", "mode", scope)))
        source_modes_[scope] = json_members::text(*mode, "mode");
    }
    if (const auto own = to_.call(setting_call("GET", "config", subject)); own && is_alias(*own))
      aliases_in_cluster_.insert(subject);
    if (is_alias(configs_[subject])) return read_versions_behind_alias(subject);
    const json::value all = must(from_, {.path = {"subjects", subject, "versions"}, .query = {{"deleted", "true"}}});
    const json::value live = must(from_, {.path = {"subjects", subject, "versions"}}, true);
    for (const json::value& number : list_in(all)) {
      const Key key(subject, number.is_int64() ? number.get_int64() : 0);
      note_version(key, must(from_, version_call(key)),
                   live.is_null() || std::ranges::count(list_in(live), number) == 0);
    }
  }

  static bool is_alias(const json::value& config) { return !json_members::text(config, "alias").empty(); }

  // The routes of such a subject lead to its target, but records still have the ids of its own versions.
  void read_versions_behind_alias(const std::string& subject) {
    for (const bool with_deleted : {true, false}) {
      const json::value listed = must(
          from_,
          {.path = {"schemas"}, .query = {{"subjectPrefix", subject}, {"deleted", with_deleted ? "true" : "false"}}});
      for (const json::value& one : list_in(listed))
        if (json_members::text(one, "subject") == subject)
          note_version({subject, json_members::integer(one, "version").value_or(0)}, one, with_deleted);
    }
  }

  void note_version(const Key& key, const json::value& content, bool is_deleted) {
    versions_[key] = {content, is_deleted};
    std::int64_t& highest = highest_ids_[std::string(context_of(key.first))];
    highest = std::max(highest, json_members::integer(content, "id").value_or(0));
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
    const auto own = to_.call(version_call(key));
    if (!own && own.error().code == wire::ErrorCode::INVALID_REQUEST) {
      configs_.erase(key.first);  // Its name is not valid here.
      return leave_out(key, own.error());
    }
    if (!own && own.error().code != wire::ErrorCode::RESOURCE_NOT_FOUND) fail(own.error());
    const bool is_alias_here = aliases_in_cluster_.contains(key.first);
    const json::value same_version = own && !is_alias_here ? *own : nullptr;
    const json::value same_id =
        must(to_, {.path = {"schemas", "ids", std::to_string(id)}, .query = {{"subject", context}}}, true);
    if (!same_version.is_null() && json_members::integer(same_version, "id") != id)
      throw operations::refused(wire::ErrorCode::DUPLICATE_RESOURCE, "",
                                fmt::format("Version {} of {} has another id in this cluster.", key.second, key.first));
    if (!same_id.is_null() && json_members::text(same_id, "schema") != json_members::text(version.content, "schema"))
      throw operations::refused(wire::ErrorCode::DUPLICATE_RESOURCE, "",
                                fmt::format("The id {} of {} has another schema in this cluster.", id, key.first));
    if (is_alias_here) {
      version.is_deleted = false;
      if (same_id.is_null()) leave_out(key, operations::invalid_argument("The subject is an alias in this cluster."));
      return;
    }
    version.is_missing = same_version.is_null();
    version.is_deleted &= json_members::find(same_version, "deleted") == nullptr;
    if (version.is_deleted && !version.is_missing)
      warnings_.emplace_back(
          fmt::format("Version {} of {} is now softly deleted, as at the source.", key.second, key.first));
    order_.push_back(key);
  }

  void leave_out(const Key& key, const operations::OperationError& error) {
    Version& version = versions_.at(key);
    version.is_missing = version.is_deleted = false;
    warnings_.emplace_back(fmt::format("Left out version {} of {} with the id {}: {}", key.second, key.first,
                                       json_members::integer(version.content, "id").value_or(0), error.message));
  }

  // In the mode IMPORT, no application can take an id that is still to come.  A subject's own mode has priority.
  void begin() {
    has_begun_ = true;
    for (const auto& [scope, config] : configs_) {
      const bool is_context = context_of(scope) == scope;
      const auto own = to_.call(setting_call("GET", "mode", scope));
      std::string mode(own ? json_members::text(*own, "mode") : "");
      const std::string& at_source = source_modes_[scope];
      if (!is_context && at_source.starts_with("READONLY") && at_source != source_modes_[""]) mode = at_source;
      if (mode.empty() && !is_context) continue;
      final_modes_[scope] = mode == "IMPORT" || (scope.empty() && mode == "READWRITE") ? "" : mode;
      must(to_, setting_call("PUT", "mode", scope, json::object{{"mode", "IMPORT"}}));
    }
  }

  // It is usually absent.  If it remains, the next import names its id.
  void remove_placeholder(const std::string& context) const {
    const RegistryCall soft{"DELETE", {"subjects", context + std::string(kPlaceholder)}};
    std::ignore = to_.call(soft);
    std::ignore = to_.call({soft.method, soft.path, {{"permanent", "true"}}});
  }

  // The registry gives out only ids above one that it has had, so none of the source's can get another schema.
  void end() {
    for (const auto& [context, id] : highest_ids_) {
      if (!final_modes_.contains(context) ||
          !must(to_, {.path = {"schemas", "ids", std::to_string(id)}, .query = {{"subject", context}}}, true).is_null())
        continue;
      must(to_, {"POST",
                 {"subjects", context + std::string(kPlaceholder), "versions"},
                 {},
                 json::serialize(json::object{{"schema", "\"null\""}, {"id", id}})});
      remove_placeholder(context);
    }
    for (const auto& [scope, mode] : final_modes_)
      must(to_,
           mode.empty() ? setting_call("DELETE", "mode", scope)
                        : setting_call("PUT", "mode", scope, json::object{{"mode", mode}}),
           true);
  }

  bool try_to_end() {
    try {
      end();
      return true;
    } catch (const operations::OperationError&) {
      return false;
    }
  }

  void add_version(const Key& key) {
    const RegistryCall wanted{"POST", {"subjects", key.first, "versions"}, {}, json::serialize(versions_[key].content)};
    if (const auto rejection = try_change(wanted)) leave_out(key, *rejection);
  }

  void write() {
    begin();
    for (std::size_t done = 0; const Key& key : order_) {
      on_progress_(fmt::format("Imported {} of {} versions", done++, order_.size()));
      if (versions_[key].is_missing) add_version(key);
    }
    for (auto key = order_.rbegin(); key != order_.rend(); ++key) {
      if (!versions_[*key].is_deleted) continue;
      if (const auto rejection = try_change(version_call(*key, "DELETE")))
        warnings_.emplace_back(fmt::format("Version {} of {} is not deleted, unlike at the source: {}", key->second,
                                           key->first, rejection->message));
    }
    write_configs();
    end();
  }

  void write_configs() {
    for (auto& [scope, config] : configs_) {
      if (!config.is_object() || config.get_object().empty()) continue;
      const std::string level(json_members::text(config, "compatibilityLevel"));
      const std::string_view name = scope.empty() ? std::string_view("the registry") : scope;
      const json::value own = must(to_, setting_call("GET", "config", scope), true);
      if (const auto old = json_members::text(own, "compatibilityLevel");
          !old.empty() && !level.empty() && old != level)
        warnings_.emplace_back(fmt::format("The level of {} has changed from {} to {}.", name, old, level));
      if (!level.empty()) config.get_object()["compatibility"] = level;
      if (const auto rejection = try_change(setting_call("PUT", "config", scope, config)))
        warnings_.emplace_back(fmt::format("Left out the settings of {}: {}", name, rejection->message));
    }
  }

  const RegistryClient& from_;
  const RegistryClient& to_;
  const std::function<void(std::string_view)>& on_progress_;
  std::map<Key, Version> versions_;
  std::vector<Key> order_;
  std::map<std::string, json::value> configs_;                     // By subject or context.
  std::map<std::string, std::string> source_modes_, final_modes_;  // Empty: none of its own.
  std::map<std::string, std::int64_t> highest_ids_;                // By context.
  std::set<std::string> aliases_in_cluster_;
  json::array warnings_;
  bool has_begun_ = false;
};

}  // namespace

operations::JsonResult import_schemas(const RegistryClient& from, const RegistryClient& to,
                                      const std::function<void(std::string_view)>& on_progress) {
  return SchemaImport(from, to, on_progress).run();
}

}  // namespace muir::server
