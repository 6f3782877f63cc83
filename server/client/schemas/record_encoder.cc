#include "server/client/schemas/record_encoder.h"

#include <fmt/core.h>

#include "server/metadata/state/protections.h"
#include "server/schemas/schema_id.h"
#include "wire/base/java_integer.h"
#include "wire/codec/json_members.h"

namespace muir::server {

operations::OperationResult<RecordEncoder> RecordEncoder::open(SchemaRegistry& registry, const std::string& schema,
                                                               std::string_view topic, std::string_view part) {
  constexpr const char* kOtherContext = "Records can be written only with the schemas of the default context.";
  if (schema.starts_with(":.")) return operations::invalid_argument(kOtherContext);
  const std::string prefix(owner_prefix_of(topic));
  RecordEncoder encoder;
  encoder.id_ = parse_java_integer<std::int32_t>(schema).value_or(0);
  if (encoder.id_ <= 0) {
    const std::string subject = schema == "latest" ? fmt::format("{}-{}", topic, part) : schema;
    const auto latest = registry.client().call({.path = {"subjects", subject, "versions", "latest"}, .prefix = prefix});
    if (!latest) return latest.error();
    if (json_members::text(*latest, "subject").starts_with(":.")) return operations::invalid_argument(kOtherContext);
    encoder.id_ = json_members::integer<std::int32_t>(*latest, "id").value_or(0);
  }
  const auto found = registry.find(std::to_string(encoder.id_), prefix);
  if (!found) return operations::invalid_argument(fmt::format("schema {}: {}", encoder.id_, found.error().message));
  encoder.schema_ = *found;
  return encoder;
}

ClientResult<std::string> RecordEncoder::encode(std::string_view json, std::string_view message) const {
  const auto payload = schema_->from_json(json, message);
  if (!payload) return client_error(fmt::format("does not fit the schema {}: {}", id_, payload.error().message));
  return FramedPayload::prefix_for(id_) + *payload;
}

}  // namespace muir::server
