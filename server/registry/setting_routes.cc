#include <algorithm>

#include <fmt/format.h>

#include "server/registry/registry_request.h"
#include "wire/base/text.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

namespace json = boost::json;

constexpr std::string_view kLevels[] = {
    "NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"};
constexpr std::string_view kPolicies[] = {"STRICT", "LENIENT"};
constexpr std::string_view kModes[] = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT", "FORWARD"};
constexpr std::pair<std::string_view, json::kind> kConfigMembers[] = {
    {"normalize", json::kind::bool_},          {"validateFields", json::kind::bool_},
    {"validateRules", json::kind::bool_},      {"compatibilityGroup", json::kind::string},
    {"validateNewSchemas", json::kind::bool_}, {"alias", json::kind::string},
    {"defaultMetadata", json::kind::object},   {"overrideMetadata", json::kind::object},
    {"defaultRuleSet", json::kind::object},    {"overrideRuleSet", json::kind::object}};

std::string_view chosen_word(const json::object& body, std::string_view key, std::span<const std::string_view> words,
                             RegistryCode code) {
  for (const std::string_view word : words)
    if (equals_ignoring_case(word, json_members::text(body, key))) return word;
  reject_call(code, "The member \"{}\" must be present, and one of {}", key, fmt::to_string(fmt::join(words, ", ")));
}

void store_setting(RegistryRequest& request, std::string_view type, const std::string& subject, json::value value) {
  constexpr std::size_t kSettingBytesMax = 64 << 10;
  if (value.is_object() && !subject.empty()) value.get_object()["subject"] = subject;
  if (value == request.state.setting(type, subject)) return;
  const RegistryRecord& record =
      request.decision.records.emplace_back(RegistryRecord::of_subject(type, subject, value));
  if (record.value.value_or("").size() > kSettingBytesMax)
    reject_call(RegistryCode::too_large, "The settings have more than {} bytes", kSettingBytesMax);
}

void require_own(RegistryRequest& request, std::string_view type, const std::string& subject, RegistryCode code) {
  request.leave_shard();
  if (!request.names.empty() && !subject.empty() && !request.flag("defaultToGlobal") &&
      request.state.setting(type, subject).is_null())
    reject_call(code, "Subject '{}' has no {} of its own", subject, type == "MODE" ? "mode" : "compatibility level");
}

json::value get_config(RegistryRequest& request) {
  const std::string subject = request.subject(SubjectAccess::read, true);
  require_own(request, "CONFIG", subject, RegistryCode::no_level);
  return request.config_of(subject);
}

json::value put_config(RegistryRequest& request) {
  const std::string subject = request.subject(SubjectAccess::configure, true);
  json::object body = request.body(), changes;
  if (const std::string_view alias = json_members::text(body, "alias"); !alias.empty()) {
    if (context_of(subject) == subject) reject_call(RegistryCode::not_permitted, "Only a subject can be an alias");
    const std::string target = request.checked_name(alias, context_of(subject), false);
    if (context_of(subject).empty() && !context_of(target).empty())
      reject_call(RegistryCode::not_permitted,
                  "An alias cannot leave the default context, because the ids in records would mean other schemas to "
                  "validation and to the tools");
    request.require(SubjectAccess::read, target);
  }
  for (const auto& [key, kind] : kConfigMembers) {
    if (body[key].is_null()) continue;
    if (body[key].kind() != kind) reject_call(RegistryCode::bad_request, "\"{}\" has the wrong type", key);
    changes[key] = body[key];
  }
  if (!body["compatibilityPolicy"].is_null())
    changes["compatibilityPolicy"] = chosen_word(body, "compatibilityPolicy", kPolicies, RegistryCode::invalid_level);
  if (!body["compatibility"].is_null() || changes.empty())
    changes["compatibility"] = chosen_word(body, "compatibility", kLevels, RegistryCode::invalid_level);
  request.require_writable(subject);
  json::value stored = request.state.setting("CONFIG", subject);
  if (!stored.is_object()) stored.emplace_object();
  for (const auto& one : changes)
    stored.get_object()[one.key() == "compatibility" ? "compatibilityLevel" : one.key()] = one.value();
  store_setting(request, "CONFIG", subject, std::move(stored));
  return changes;
}

json::value delete_config(RegistryRequest& request) {
  const std::string subject = request.subject(SubjectAccess::configure, true);
  require_own(request, "CONFIG", subject, RegistryCode::no_subject);
  request.require_writable(subject);
  store_setting(request, "CONFIG", subject, nullptr);
  return request.config_of(subject);
}

json::value get_mode(RegistryRequest& request) {
  const std::string subject = request.subject(SubjectAccess::read, true);
  require_own(request, "MODE", subject, RegistryCode::no_mode);
  return json::object{{"mode", request.mode_of(subject)}};
}

json::value put_mode(RegistryRequest& request) {
  const std::string subject = request.subject(SubjectAccess::configure, true);
  const std::string_view mode = chosen_word(request.body(), "mode", kModes, RegistryCode::invalid_mode);
  request.leave_shard();
  if (request.mode_of(subject) != "IMPORT" && mode == "IMPORT" && !request.flag("force")) {
    for (const auto& [key, one] :
         context_of(subject) == subject ? request.state.with_prefix(subject) : request.state.versions_of(subject))
      if (!one->is_deleted && context_of(one->subject) == context_of(subject))
        reject_call(RegistryCode::not_permitted, "Schemas exist, so the mode IMPORT needs force=true");
  }
  json::value value = json::object{{"mode", mode}};
  store_setting(request, "MODE", subject, value);
  return value;
}

json::value delete_mode(RegistryRequest& request) {
  const std::string subject = request.subject(SubjectAccess::configure, true);
  require_own(request, "MODE", subject, RegistryCode::no_subject);
  store_setting(request, "MODE", subject, nullptr);
  return json::object{{"mode", request.mode_of(subject)}};
}

constexpr RegistryRoute kSettingRoutes[] = {
    {"GET", "config", get_config},   {"PUT", "config", put_config},   {"DELETE", "config", delete_config},
    {"GET", "config/*", get_config}, {"PUT", "config/*", put_config}, {"DELETE", "config/*", delete_config},
    {"GET", "mode", get_mode},       {"PUT", "mode", put_mode},       {"DELETE", "mode", delete_mode},
    {"GET", "mode/*", get_mode},     {"PUT", "mode/*", put_mode},     {"DELETE", "mode/*", delete_mode},
};

}  // namespace

std::span<const RegistryRoute> setting_routes() { return kSettingRoutes; }

}  // namespace muir::server
