#include "server/registry/stored_schema.h"

#include <algorithm>

#include <openssl/evp.h>

#include "server/schemas/json_text.h"
#include "server/schemas/logical_values.h"
#include "server/schemas/schema_id.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

std::string digest_by(const EVP_MD* kind, std::string_view text) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(text.data(), text.size(), digest, &size, kind, nullptr) != 1) return "";
  return {digest, digest + size};
}

}  // namespace

std::string text_digest(std::string_view text) {
  std::string digest = digest_by(EVP_sha256(), text);
  CHECK(!digest.empty());
  return digest;
}

StoredSchema StoredSchema::from_json(const boost::json::object& object) {
  constexpr std::string_view kKnown[] = {"subject",    "version",  "id",      "guid",    "schemaType", "schema",
                                         "references", "metadata", "ruleSet", "deleted", "offset",     "ts"};
  const auto number = [](const auto& in, std::string_view key) {
    const boost::json::value* const member = json_members::find(in, key);
    return static_cast<std::int32_t>(member == nullptr ? 0 : json_integer(*member, INT32_MIN, INT32_MAX).value_or(0));
  };
  const auto text_of = [](const auto& in, std::string_view key) { return std::string(json_members::text(in, key)); };
  StoredSchema schema{
      .version = number(object, "version"), .id = number(object, "id"), .text = text_of(object, "schema")};
  schema.guid = uuid_to_text(uuid_from_text(text_of(object, "guid")));
  if (!text_of(object, "schemaType").empty()) schema.type = text_of(object, "schemaType");
  for (const auto& one : json_members::list(object, "references"))
    schema.references.push_back({text_of(one, "name"), text_of(one, "subject"), number(one, "version")});
  boost::json::object others;
  for (const auto& member : object) {
    const std::string_view key = member.key();
    if ((key == "metadata" || key == "ruleSet") && member.value().is_object())
      (key == "metadata" ? schema.metadata : schema.rule_set) = print_json(member.value(), JsonOrder::sorted);
    if (key == "deleted") schema.is_deleted = member.value() == true;
    if (std::ranges::count(kKnown, key) == 0) others.insert(member);
  }
  if (!others.empty()) schema.other_members = print_json(others);
  return schema;
}

boost::json::object StoredSchema::to_response() const {
  boost::json::object out{{"subject", subject}, {"version", version}, {"id", id}, {"guid", guid}};
  if (type != "AVRO") out["schemaType"] = type;
  boost::json::array list;
  for (const SchemaReference& one : references)
    list.push_back({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  if (!list.empty()) out["references"] = std::move(list);
  if (!metadata.empty()) out["metadata"] = read_json_text(metadata);
  if (!rule_set.empty()) out["ruleSet"] = read_json_text(rule_set);
  out["schema"] = text;
  return out;
}

boost::json::object StoredSchema::to_record() const {
  boost::json::object out = to_response();
  out["deleted"] = is_deleted;
  const boost::json::value others = read_json_text(other_members.empty() ? "{}" : other_members);
  for (const auto& member : others.get_object()) out.insert(member);
  return out;
}

// OpenSSL has no MD5 in its FIPS mode.
std::string StoredSchema::compute_guid() const {
  std::string all = text;
  for (const SchemaReference& one : references)
    all.append(one.name).append(one.subject).append(FramedPayload::prefix_for(one.version), 1);
  const std::string md5 = digest_by(EVP_md5(), all.append(metadata).append(rule_set));
  return uuid_to_text(md5.empty() ? text_digest(all).substr(0, 16) : md5);
}

std::size_t StoredSchema::memory_bytes() const {
  constexpr std::size_t kEntryBytes = 256;  // In each index.
  std::size_t bytes = 4 * (kEntryBytes + subject.size()) + type.size() + text.size() + metadata.size() +
                      rule_set.size() + other_members.size();
  for (const SchemaReference& one : references)
    bytes += kEntryBytes + one.name.size() + 2 * (one.subject.size() + subject.size());
  return bytes;
}

}  // namespace muir::server
