#include "server/registry/registry_request.h"

#include <algorithm>
#include <set>

#include "server/schemas/json_text.h"
#include "wire/base/java_integer.h"
#include "wire/base/text.h"
#include "wire/codec/json_members.h"
#include "wire/codec/utf8.h"

namespace muir::server {

namespace {

constexpr std::size_t kSubjectBytesMax = 1000;
constexpr std::size_t kShardWorkBytesMax = 48 << 10, kWorkBytesMax = 512 << 20;
constexpr std::string_view kAllContexts = ":.__GLOBAL:";

}  // namespace

void RegistryRequest::leave_shard() const {
  if (caller.is_on_shard) throw NeedsThread();
}

void RegistryRequest::spend(std::size_t bytes) {
  spent_bytes_ += bytes;
  if (spent_bytes_ > kShardWorkBytesMax) leave_shard();
  if (spent_bytes_ > kWorkBytesMax)
    reject_call(RegistryCode::too_large,
                "The request concerns too many large schemas. Use limit, or delete old versions");
}

std::string_view RegistryRequest::parameter(std::string_view name) const {
  const auto found = call_.query.find(name);
  return found == call_.query.end() ? std::string_view() : found->second;
}

bool RegistryRequest::flag(std::string_view name) const { return equals_ignoring_case(parameter(name), "true"); }

boost::json::object RegistryRequest::body() {
  spend(4 * call_.body.size());
  try {
    Json parsed = read_json_text(call_.body);
    if (!parsed.is_object()) reject_schema("it must be an object");
    return std::move(parsed.get_object());
  } catch (const SchemaError& error) {
    reject_call(RegistryCode::bad_request, "Invalid body: {}", error.message);
  }
}

RegistryRequest::Json RegistryRequest::page_of(boost::json::array all) const {
  const auto number = [this](std::string_view name) {
    const auto given = parameter(name).empty() ? 0 : parse_java_integer<std::int32_t>(parameter(name));
    if (!given) reject_call(RegistryCode::bad_request, "{} must be a number", name);
    return static_cast<std::size_t>(std::max(*given, 0));
  };
  all.erase(all.begin(), all.begin() + std::min(number("offset"), all.size()));
  if (const std::size_t limit = number("limit"); limit > 0 && limit < all.size()) all.resize(limit);
  return all;
}

bool RegistryRequest::may(SubjectAccess access, const std::string& subject) {
  spend(500);
  return !caller.may || caller.may(access, subject);
}

void RegistryRequest::require(SubjectAccess access, const std::string& subject) {
  constexpr std::string_view kOperations[] = {"Describe", "Describe", "Write", "Delete", "AlterConfigs"};
  if (!may(access, subject))
    reject_call(RegistryCode::denied, "This needs the permission {} on the {}{}", kOperations[static_cast<int>(access)],
                subject.empty() ? "cluster" : "topic of the subject ", subject);
}

std::string RegistryRequest::checked_name(std::string_view given, std::string_view in_context,
                                          bool may_be_context) const {
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7f; };
  std::string full = qualified_subject(given.substr(0, 2 * kSubjectBytesMax), in_context);
  if (std::max(given.size(), full.size()) > kSubjectBytesMax || !wire::is_valid_utf8(full) ||
      std::ranges::any_of(full, is_control) || (context_of(full) == full && !may_be_context))
    reject_call(RegistryCode::invalid_subject, "A subject has 1 to {} bytes of UTF-8 without control characters",
                kSubjectBytesMax);
  return full;
}

std::string RegistryRequest::subject(SubjectAccess access, bool is_of_setting) {
  std::string full = checked_name(names.empty() ? "" : names.front(), context, is_of_setting);
  const bool is_context = context_of(full) == full;
  if (!is_context || access != SubjectAccess::read) require(access, is_context ? "" : full);
  if (is_of_setting || state.target_of(full) == full) return full;
  full = checked_name(state.target_of(full), "", false);
  require(access, full);
  return full;
}

RegistryRequest::Versions RegistryRequest::versions_of(const std::string& subject, bool with_deleted) {
  Versions found;
  for (const auto& [key, schema] : state.versions_of(subject)) {
    spend();
    if (with_deleted || !schema->is_deleted) found.push_back(schema);
  }
  return found;
}

RegistryRequest::Versions RegistryRequest::existing_versions_of(const std::string& subject, bool with_deleted) {
  Versions found = versions_of(subject, with_deleted);
  if (found.empty()) reject_call(RegistryCode::no_subject, "Subject '{}' not found.", subject);
  return found;
}

StoredSchemaPtr RegistryRequest::version_in_path(const std::string& subject, bool with_deleted) {
  const std::string_view given = names.at(1);
  const std::int32_t number =
      equals_ignoring_case(given, "latest") ? -1 : parse_java_integer<std::int32_t>(given).value_or(0);
  if (number == 0 || number < -1)
    reject_call(RegistryCode::invalid_version, "The version '{}' is neither a positive number nor \"latest\"", given);
  if (StoredSchemaPtr found = state.find(subject, number); found && (with_deleted || !found->is_deleted)) return found;
  const Versions all = existing_versions_of(subject, with_deleted);
  if (number != -1) reject_call(RegistryCode::no_version, "Version {} not found.", number);
  const auto live = std::find_if(all.rbegin(), all.rend(), [](const auto& one) { return !one->is_deleted; });
  return live == all.rend() ? all.back() : *live;
}

bool RegistryRequest::is_listed(const StoredSchema& schema) const {
  return flag("deletedOnly") ? schema.is_deleted : !schema.is_deleted || flag("deleted");
}

RegistryRequest::Json RegistryRequest::setting(std::string_view type, std::string_view scope) {
  spend(16 * state.setting_bytes(type, scope));
  return state.setting(type, scope);
}

boost::json::object RegistryRequest::config_of(const std::string& subject) {
  boost::json::object config{{"compatibilityLevel", "BACKWARD"}};
  for (const std::string_view scope : {kAllContexts, context_of(subject), std::string_view(subject)}) {
    const Json own = setting("CONFIG", scope);
    if (!own.is_object()) continue;
    for (const auto& member : own.get_object())
      if (!member.value().is_null() && member.key() != "subject") config[member.key()] = member.value();
  }
  return config;
}

std::string RegistryRequest::mode_of(const std::string& subject) {
  std::string mode = "READWRITE";
  for (const std::string_view scope : {kAllContexts, context_of(subject), std::string_view(subject)}) {
    const Json own = setting("MODE", scope);
    if (mode != "READONLY_OVERRIDE" && own.is_object()) mode = json_members::text(own, "mode");
  }
  return mode;
}

void RegistryRequest::require_writable(const std::string& subject) {
  leave_shard();
  if (const std::string mode = mode_of(subject); mode != "READWRITE" && mode != "IMPORT")
    reject_call(RegistryCode::not_permitted, "{} is in the mode {}",
                subject.empty() ? "The registry" : "Subject " + subject, mode);
}

SchemaResult<PayloadSchemaPtr> RegistryRequest::parse(const StoredSchemaPtr& schema) {
  leave_shard();
  spend();
  return parsed_.get(state, schema, spent_bytes_);
}

std::string RegistryRequest::digest_of(const StoredSchemaPtr& schema, PayloadSchema::Form form) {
  leave_shard();
  spend();
  return parsed_.digest(state, schema, form, spent_bytes_);
}

std::string RegistryRequest::unreadable_reference(const StoredSchema& schema) {
  std::set<const StoredSchema*> seen;
  for (std::vector<const StoredSchema*> waiting{&schema}; !waiting.empty();) {
    const StoredSchema& one = *waiting.back();
    waiting.pop_back();
    for (const SchemaReference& reference : one.references) {
      const std::string target = qualified_subject(reference.subject, context_of(one.subject));
      if (!may(SubjectAccess::read, target)) return target;
      if (const auto found = state.find(target, reference.version); found && seen.insert(found.get()).second)
        waiting.push_back(found.get());
    }
  }
  return "";
}

boost::json::object RegistryRequest::response_of(const StoredSchemaPtr& schema) {
  spend(schema->memory_bytes());
  boost::json::object out = schema->to_response();
  if (schema->is_deleted) out["deleted"] = true;
  const bool is_resolved = schema->type == "AVRO" && !schema->references.empty() && parameter("format") == "resolved";
  if (!is_resolved && (schema->type != "PROTOBUF" || parameter("format") != "serialized")) return out;
  if (const std::string hidden = is_resolved ? unreadable_reference(*schema) : ""; !hidden.empty())
    require(SubjectAccess::read, hidden);
  const auto parsed = parse(schema);
  if (!parsed)
    reject_call(RegistryCode::invalid_schema, "The stored schema {} cannot be parsed: {}", schema->id,
                parsed.error().message);
  out["schema"] = (*parsed)->text(is_resolved ? PayloadSchema::Form::resolved : PayloadSchema::Form::serialized);
  return out;
}

}  // namespace muir::server
