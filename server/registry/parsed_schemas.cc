#include "server/registry/parsed_schemas.h"

#include <set>

#include "server/schemas/walk.h"

namespace muir::server {

namespace {

// Visits each reference once, so a cycle ends.
struct ReferenceWalk {
  void add(const StoredSchema& schema, const std::string& name) {
    bytes += schema.text.size() + name.size();
    if (bytes > kSchemaBytesMax) reject_schema("it has more than {} bytes with its references", kSchemaBytesMax);
    for (const SchemaReference& one : schema.references) {
      if (!names.insert(one.name).second) continue;
      if (names.size() > kSchemaReferencesMax) reject_schema("it has more than {} references", kSchemaReferencesMax);
      const StoredSchemaPtr target =
          state.find(qualified_subject(one.subject, context_of(schema.subject)), one.version);
      if (!target) reject_schema("it refers to version {} of {}, which does not exist", one.version, one.subject);
      add(*target, one.name);
    }
    texts.push_back({name, schema.text});
  }

  const RegistryState& state;
  std::set<std::string_view> names;
  std::vector<SchemaText> texts;
  std::size_t bytes = 0;
};

}  // namespace

SchemaResult<std::vector<SchemaText>> texts_of(const RegistryState& state, const StoredSchema& schema) {
  try {
    ReferenceWalk walk{state};
    walk.add(schema, "");
    return std::move(walk.texts);
  } catch (const SchemaError& error) {
    return error;
  }
}

PayloadSchemaPtr ParsedSchemas::find(const StoredSchemaPtr& schema) {
  const std::lock_guard lock(mutex_);
  const auto found = parsed_.find(schema);
  return found == parsed_.end() ? nullptr : found->second;
}

SchemaResult<PayloadSchemaPtr> ParsedSchemas::get(const RegistryState& state, const StoredSchemaPtr& schema,
                                                  std::size_t& spent_bytes) {
  constexpr std::size_t kMemoryPerByte = 20, kMemoryPerText = 4096;
  if (PayloadSchemaPtr cached = find(schema)) return cached;
  const auto texts = texts_of(state, *schema);
  if (!texts) {
    spent_bytes += kSchemaBytesMax;
    return texts.error();
  }
  auto parsed = parse_payload_schema(schema->type, *texts);
  std::size_t bytes = parsed ? (*parsed)->extra_bytes() : 0;
  for (const SchemaText& one : *texts) bytes += kMemoryPerText + kMemoryPerByte * one.text.size();
  spent_bytes += bytes;
  if (!parsed || bytes > bytes_max_) return parsed;
  decltype(parsed_) evicted;  // Freed without the lock.
  const std::lock_guard lock(mutex_);
  if (parsed_bytes_ + bytes > bytes_max_) {
    evicted.swap(parsed_);
    parsed_bytes_ = 0;
  }
  if (parsed_.emplace(schema, *parsed).second) parsed_bytes_ += bytes;
  return parsed;
}

std::string ParsedSchemas::digest(const RegistryState& state, const StoredSchemaPtr& schema, PayloadSchema::Form form,
                                  std::size_t& spent_bytes) {
  std::unique_lock lock(mutex_);
  if (const auto found = digests_.find(schema); found != digests_.end() && found->second.contains(form))
    return found->second[form];
  lock.unlock();
  const auto parsed = get(state, schema, spent_bytes);
  if (!parsed) return "";
  const std::string digest = text_digest((*parsed)->text(form));
  lock.lock();
  if (digests_.size() * kDigestBytes > state.memory_bytes()) digests_.clear();  // It has many removed versions.
  return digests_[schema][form] = digest;
}

std::size_t ParsedSchemas::memory_bytes() {
  const std::lock_guard lock(mutex_);
  return parsed_bytes_ + digests_.size() * kDigestBytes;
}

}  // namespace muir::server
