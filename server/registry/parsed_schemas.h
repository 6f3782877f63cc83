#pragma once

#include <map>
#include <mutex>

#include "server/registry/registry_state.h"
#include "server/schemas/payload_schema.h"

namespace muir::server {

// Returns the texts of a schema and of its references, as parse_payload_schema() takes them.
SchemaResult<std::vector<SchemaText>> texts_of(const RegistryState& state, const StoredSchema& schema);

// The cache of the parsed schemas of one registry.  Used from any thread.
class ParsedSchemas {
 public:
  explicit ParsedSchemas(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns null unless it is in the cache.
  PayloadSchemaPtr find(const StoredSchemaPtr& schema);

  // Parses it if that is needed, which may take many milliseconds.  Adds a measure of that work to `spent_bytes`.
  SchemaResult<PayloadSchemaPtr> get(const RegistryState& state, const StoredSchemaPtr& schema,
                                     std::size_t& spent_bytes);

  // Returns the digest of its text in this form, or an empty text if it cannot be parsed.
  std::string digest(const RegistryState& state, const StoredSchemaPtr& schema, PayloadSchema::Form form,
                     std::size_t& spent_bytes);

  std::size_t memory_bytes();

 private:
  static constexpr std::size_t kDigestBytes = 512;
  using Key = std::weak_ptr<const StoredSchema>;

  const std::size_t bytes_max_;
  std::mutex mutex_;
  std::map<Key, PayloadSchemaPtr, std::owner_less<>> parsed_;
  std::map<Key, std::map<PayloadSchema::Form, std::string>, std::owner_less<>> digests_;
  std::size_t parsed_bytes_ = 0;
};

// A registry at one moment.  Immutable but for the cache; used from any thread.
struct RegistryView {
  RegistryState state;
  std::shared_ptr<ParsedSchemas> parsed = std::make_shared<ParsedSchemas>(0);
};
using RegistryViewPtr = std::shared_ptr<const RegistryView>;

}  // namespace muir::server
