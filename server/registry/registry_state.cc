#include "server/registry/registry_state.h"

#include <algorithm>

#include "server/schemas/json_text.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

constexpr std::string_view kHighestIdMark = "muir.highest.id", kLossesMark = "muir.losses";
constexpr std::size_t kSettingBytes = 200;
constexpr std::size_t kStoredSubjectBytesMax = 4096;

std::string numbered(std::int32_t number, std::string_view name) {
  return std::to_string(number).append(" ").append(name);
}

}  // namespace

RegistryRecord RegistryRecord::tombstone_of(const StoredSchema& schema) {
  return {print_json({{"keytype", "SCHEMA"}, {"subject", schema.subject}, {"version", schema.version}, {"magic", 1}})};
}

RegistryRecord RegistryRecord::of(const StoredSchema& schema) {
  return {tombstone_of(schema).key, print_json(schema.to_record())};
}

RegistryRecord RegistryRecord::of_subject(std::string_view type, const std::string& subject,
                                          const boost::json::value& value) {
  const boost::json::value name = subject.empty() ? boost::json::value() : boost::json::value(subject);
  return {print_json({{"keytype", type}, {"subject", name}, {"magic", 0}}),
          value.is_null() ? std::nullopt : std::optional(print_json(value))};
}

RegistryRecord RegistryRecord::of_highest_id(std::string_view context, std::int32_t id) {
  return of_subject("NOOP", std::string(context).append(kHighestIdMark), boost::json::object{{"id", id}});
}

RegistryRecord RegistryRecord::of_losses(std::string_view context, std::uint32_t sum) {
  return of_subject("NOOP", std::string(context).append(kLossesMark), boost::json::object{{"sum", std::int64_t{sum}}});
}

RegistryState::Range RegistryState::entries(const Index& index, const std::string& group, const std::string* subject) {
  using Key = std::tuple<std::string_view, std::string_view, std::int64_t>;
  if (subject != nullptr)
    return {index.lower_bound(Key(group, *subject, 0)), index.lower_bound(Key(group, *subject, INT64_MAX))};
  return {index.lower_bound(Key(group, "", 0)), index.lower_bound(Key(group, "\xff", 0))};  // UTF-8 has no such byte.
}

RegistryState::Range RegistryState::with_prefix(const std::string& prefix) const {
  return {versions_of(prefix).begin(), versions_of(prefix + '\xff').begin()};
}

RegistryState::Range RegistryState::with_id(std::string_view context, std::int32_t id,
                                            const std::string* subject) const {
  return entries(ids_, numbered(id, context), subject);
}

RegistryState::Range RegistryState::referrers_of(const StoredSchema& schema) const {
  return entries(referrers_, numbered(schema.version, schema.subject), nullptr);
}

StoredSchemaPtr RegistryState::find(const std::string& subject, std::int32_t version) const {
  const StoredSchemaPtr* const found =
      versions_.find(std::tuple(std::string_view(), std::string_view(subject), version));
  return found == nullptr ? nullptr : *found;
}

boost::json::value RegistryState::setting(std::string_view type, std::string_view subject) const {
  const auto* const found = settings_.find(std::string(type).append(subject));
  return found == nullptr ? boost::json::value() : read_json_text(**found);
}

std::size_t RegistryState::setting_bytes(std::string_view type, std::string_view subject) const {
  const auto* const found = settings_.find(std::string(type).append(subject));
  return found == nullptr ? 0 : (*found)->size();
}

std::string RegistryState::target_of(const std::string& subject) const {
  const std::string* const target = aliases_.find(subject);
  return target == nullptr ? subject : *target;
}

std::int32_t RegistryState::highest_id(std::string_view context) const {
  const std::int32_t* const found = highest_ids_.find(context);
  return found == nullptr ? 0 : *found;
}

std::uint32_t RegistryState::known_losses(std::string_view context) const {
  const boost::json::value noted = setting("NOOP", std::string(context).append(kLossesMark));
  return static_cast<std::uint32_t>(json_members::integer(noted, "sum").value_or(0));
}

void RegistryState::apply(const RegistryRecord& record) {
  boost::json::value key, value;
  try {
    key = read_json_text(record.key);
    if (record.value) value = read_json_text(*record.value);
  } catch (const SchemaError&) {
    return;
  }
  const std::string type(json_members::text(key, "keytype")), subject(json_members::text(key, "subject"));
  if ((record.value && !value.is_object()) || subject.size() > kStoredSubjectBytesMax) return;
  if (type == "SCHEMA") apply_schema(subject, json_members::integer<std::int32_t>(key, "version").value_or(0), value);
  if (type == "CONFIG" || type == "MODE" || (type == "NOOP" && subject.ends_with(kLossesMark)))
    apply_setting(type + subject, record.value);
  if (type == "CONFIG") apply_alias(subject, json_members::text(value, "alias"));
  if (type == "DELETE_SUBJECT" && record.value)
    apply_deletion(subject, json_members::integer(value, "version").value_or(0));
  if (type == "CLEAR_SUBJECT" && record.value) apply_clearing(subject);
  if (type == "NOOP" && subject.ends_with(kHighestIdMark))
    note_id(context_of(subject), json_members::integer<std::int32_t>(value, "id").value_or(0));
}

void RegistryState::apply_schema(const std::string& subject, std::int32_t version, const boost::json::value& value) {
  std::shared_ptr<StoredSchema> schema;
  if (value.is_object()) {
    schema = std::make_shared<StoredSchema>(StoredSchema::from_json(value.get_object()));
    schema->subject = subject;
    schema->version = version;
    note_id(context_of(subject), schema->id);
    const Range known = with_id(context_of(subject), schema->id);
    if (version <= 0 || schema->id < 0 || schema->references.size() > 10 * kSchemaReferencesMax ||
        (!known.empty() && known.front().second->text != schema->text))
      return;
    if (schema->guid.empty()) schema->guid = schema->compute_guid();
  }
  if (const StoredSchemaPtr old = find(subject, version)) update(old, false);
  if (schema) update(schema, true);
}

void RegistryState::apply_deletion(const std::string& subject, std::int64_t version_max) {
  const RegistryState before = *this;
  for (const auto& [key, schema] : before.versions_of(subject)) {
    ++work_done_;
    if (schema->is_deleted || schema->version > version_max) continue;
    const auto deleted = std::make_shared<StoredSchema>(*schema);
    deleted->is_deleted = true;
    update(schema, false);
    update(deleted, true);
  }
}

// Confluent's registry writes this before an import.  It removes what is softly deleted.
void RegistryState::apply_clearing(const std::string& subject) {
  const RegistryState before = *this;
  for (const auto& [key, schema] :
       context_of(subject) == subject ? before.with_prefix(subject) : before.versions_of(subject)) {
    ++work_done_;
    if (schema->is_deleted && context_of(schema->subject) == context_of(subject)) update(schema, false);
  }
}

void RegistryState::apply_setting(const std::string& key, const std::optional<std::string>& value) {
  if (const auto* const old = settings_.find(key)) memory_bytes_ -= kSettingBytes + key.size() + (*old)->size();
  settings_.erase(key);
  if (!value) return;
  settings_.set(key, Cow<std::string>(*value));
  memory_bytes_ += kSettingBytes + key.size() + value->size();
}

void RegistryState::apply_alias(const std::string& subject, std::string_view alias) {
  aliases_.erase(subject);
  if (!alias.empty() && alias.size() <= kStoredSubjectBytesMax && context_of(subject) != subject)
    aliases_.set(subject, qualified_subject(alias, context_of(subject)));
}

void RegistryState::note_id(std::string_view context, std::int32_t id) {
  if (id <= highest_id(context)) return;
  if (!highest_ids_.contains(context)) memory_bytes_ += kSettingBytes + context.size();
  highest_ids_.set(std::string(context), id);
}

void RegistryState::update(const StoredSchemaPtr& schema, bool is_added) {
  const auto change = [&](Index& index, std::string group) {
    std::tuple key(std::move(group), schema->subject, schema->version);
    if (is_added)
      index.set(std::move(key), schema);
    else
      index.erase(key);
  };
  const std::string_view context = context_of(schema->subject);
  change(versions_, "");
  change(ids_, numbered(schema->id, context));
  change(guids_, schema->guid);
  for (const SchemaReference& one : schema->references)
    change(referrers_, numbered(one.version, qualified_subject(one.subject, context)));
  memory_bytes_ = is_added ? memory_bytes_ + schema->memory_bytes() : memory_bytes_ - schema->memory_bytes();
}

}  // namespace muir::server
