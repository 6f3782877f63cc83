#include <algorithm>

#include <fmt/format.h>

#include "server/registry/registry_request.h"
#include "server/schemas/comparison.h"
#include "server/schemas/json_text.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

namespace json = boost::json;

// The schema in a request, and what the routes find out about it.
class Candidate {
 public:
  using Versions = RegistryRequest::Versions;

  static constexpr std::size_t kVersionsMax = 10'000;

  explicit Candidate(RegistryRequest& request)
      : request_(request),
        subject_(request.subject(SubjectAccess::read)),
        schema_(StoredSchema::from_json(request.body())) {
    schema_.subject = subject_;
    schema_.is_deleted = false;
    schema_.other_members.clear();
    if (schema_.text.empty()) reject_schema("the member \"schema\" must be a string with its text");
    if (schema_.references.size() > kSchemaReferencesMax)
      reject_schema("it has more than {} references", kSchemaReferencesMax);
    check_size();
    for (SchemaReference& one : schema_.references) {
      const std::string target = qualified_subject(one.subject, context_of(subject_));
      if (one.subject.empty()) reject_schema("a reference needs a subject");
      request.require(SubjectAccess::read, target);
      if (const Versions live = one.version == -1 ? request.versions_of(target, false) : Versions(); !live.empty())
        one.version = live.back()->version;
    }
  }

  json::value look_up() {
    const StoredSchemaPtr found = find_in(request_.existing_versions_of(subject_, request_.flag("deleted")));
    if (!found) reject_call(RegistryCode::no_schema, "Schema not found");
    return request_.response_of(found);
  }

  json::value check() {
    Versions versions = request_.versions_of(subject_, false);
    const bool has_version = request_.names.size() > 1 &&
                             !(versions.empty() && (request_.names[1] == "latest" || request_.names[1] == "-1"));
    if (has_version) versions = {request_.version_in_path(subject_, false)};
    const std::vector<std::string> problems = problems_with(versions);
    json::object out{{"is_compatible", problems.empty()}};
    if (request_.flag("verbose")) out["messages"] = json::array(problems.begin(), problems.end());
    return out;
  }

  // Clients cache the response under its text, and expect their own form of it.
  json::value add() {
    const std::string given = schema_.text;
    json::object out = request_.response_of(find_or_add());
    out["schema"] = given;
    return out;
  }

 private:
  using Form = PayloadSchema::Form;

  StoredSchemaPtr find_or_add() {
    const Versions live = request_.versions_of(subject_, false), all = request_.versions_of(subject_, true);
    Versions fitting = live;
    std::erase_if(fitting, [this](const auto& one) {
      return (schema_.id > 0 && one->id != schema_.id) || (schema_.version > 0 && one->version != schema_.version);
    });
    if (StoredSchemaPtr known = find_in(fitting)) return known;
    request_.require(SubjectAccess::write, subject_);
    request_.require_writable(subject_);
    if (all.size() >= kVersionsMax || (!all.empty() && all.back()->version == INT32_MAX))
      reject_call(RegistryCode::too_large, "The subject has too many versions. Delete some permanently");
    const std::int32_t next = all.empty() ? 1 : all.back()->version + 1;
    if (schema_.version <= 0) schema_.version = next;
    if (request_.mode_of(subject_) == "IMPORT") {
      prepare_import();
    } else {
      if (schema_.version != next) reject_schema("its version must be the next one, {}", next);
      prepare_version(live, all);
    }
    request_.decision.records.push_back(RegistryRecord::of(schema_));
    return std::make_shared<const StoredSchema>(schema_);
  }

  void check_size() const {
    if (schema_.memory_bytes() > kSchemaBytesMax)
      reject_call(RegistryCode::too_large, "The schema has more than {} bytes", kSchemaBytesMax);
  }

  PayloadSchemaPtr parse() const {
    request_.leave_shard();
    const auto texts = texts_of(request_.state, schema_);
    const auto result = texts ? parse_payload_schema(schema_.type, *texts) : texts.error();
    if (!result)
      reject_schema("{}{}", result.error().message,
                    request_.body().contains("schemaType") ? "" : " (read as Avro, since schemaType is missing)");
    return *result;
  }

  const PayloadSchema& parsed() { return *(parsed_ ? parsed_ : parsed_ = parse()); }

  Form stored_form() {
    return request_.flag("normalize") || request_.config_of(subject_)["normalize"] == true ? Form::normalized
                                                                                           : Form::stored;
  }

  // The stored text may be from another registry, so it is parsed and printed again.  A .proto file equals its
  // descriptor.
  StoredSchemaPtr find_in(Versions versions) {
    std::erase_if(versions, [this](const StoredSchemaPtr& one) {
      return one->type != schema_.type || !std::ranges::is_permutation(one->references, schema_.references) ||
             (!schema_.metadata.empty() && one->metadata != schema_.metadata) ||
             (!schema_.rule_set.empty() && one->rule_set != schema_.rule_set);
    });
    std::ranges::reverse(versions);
    if (const auto same = std::ranges::find(versions, schema_.text, &StoredSchema::text); same != versions.end())
      return *same;
    if (versions.empty()) return nullptr;
    if (schema_.type != "PROTOBUF" && !json_members::parse_or_null(schema_.text).is_null()) {
      const auto same = std::ranges::find(versions, without_json_spaces(schema_.text), &StoredSchema::text);
      if (same != versions.end()) return *same;
    }
    const Form form = schema_.type == "PROTOBUF" ? Form::normalized : stored_form();
    const std::string digest = text_digest(parsed().text(form));
    const auto equal =
        std::ranges::find_if(versions, [&](const auto& one) { return request_.digest_of(one, form) == digest; });
    return equal == versions.end() ? nullptr : *equal;
  }

  // Returns the value of the property that `compatibilityGroup` names.
  static std::string group_of(const StoredSchema& schema, std::string_view property) {
    if (schema.metadata.empty()) return "";
    json::value metadata = read_json_text(schema.metadata);
    return std::string(json_members::text(metadata.get_object()["properties"], property));
  }

  // A flaw that another registry has accepted does not block the next version.
  void reject_new_flaw(const Versions& versions) {
    if (parsed().flaw().empty()) return;
    if (!versions.empty()) {
      if (const auto old = request_.parse(versions.back()); old && (*old)->flaw() == parsed().flaw()) return;
    }
    reject_schema("{}", parsed().flaw());
  }

  std::vector<std::string> problems_with(Versions versions) {
    reject_new_flaw(versions);
    const json::object config = request_.config_of(subject_);
    const std::string_view level = json_members::text(config, "compatibilityLevel"),
                           property = json_members::text(config, "compatibilityGroup");
    if (const std::string group = group_of(schema_, property); !group.empty())
      std::erase_if(versions, [&](const auto& one) { return group_of(*one, property) != group; });
    Comparison comparison;
    comparison.is_lenient = json_members::text(config, "compatibilityPolicy") == "LENIENT";
    for (auto at = versions.rbegin(); at != versions.rend() && level != "NONE"; ++at) {
      const auto old = request_.parse(*at);
      if (!old) comparison.problems.push_back("the old schema cannot be parsed: " + old.error().message);
      if (old && !level.starts_with("FORWARD")) parsed().compare_with(**old, comparison);
      std::swap(comparison.reader, comparison.writer);
      if (old && !level.starts_with("BACKWARD") && comparison.problems.empty())
        (*old)->compare_with(parsed(), comparison);
      std::swap(comparison.reader, comparison.writer);
      for (std::string& problem : comparison.problems)
        problem += fmt::format(" (version {}, {})", (*at)->version, level);
      if (!comparison.problems.empty() || !level.ends_with("TRANSITIVE")) break;
    }
    return std::move(comparison.problems);
  }

  // Returns a version in the same context that has exactly this content.
  StoredSchemaPtr find_twin() {
    schema_.guid = schema_.compute_guid();
    for (const auto& [key, one] : request_.state.with_guid(schema_.guid))
      if (context_of(one->subject) == context_of(subject_) && one->has_content_of(schema_)) return one;
    return nullptr;
  }

  void prepare_version(const Versions& live, const Versions& all) {
    if (schema_.id > 0) {
      if (const StoredSchemaPtr known = find_in(live))
        reject_call(RegistryCode::wrong_id, "The schema is registered with the id {} instead of {}", known->id,
                    schema_.id);
      reject_call(RegistryCode::not_permitted, "Subject {} is not in the mode IMPORT, so a schema cannot choose its id",
                  subject_);
    }
    for (const SchemaReference& one : schema_.references)
      if (const auto target = request_.state.find(qualified_subject(one.subject, context_of(subject_)), one.version);
          target && target->is_deleted)
        reject_schema("it refers to version {} of {}, which is deleted", one.version, one.subject);
    if (!live.empty() && schema_.metadata.empty()) schema_.metadata = live.back()->metadata;
    if (!live.empty() && schema_.rule_set.empty()) schema_.rule_set = live.back()->rule_set;
    if (const auto problems = problems_with(live); !problems.empty())
      throw RegistryError{
          RegistryCode::incompatible,
          fmt::format("Schema being registered is incompatible with an earlier schema for subject \"{}\": {}", subject_,
                      fmt::join(problems, "; "))};
    choose_id(all);
    for (const StoredSchemaPtr& one : all)
      if (one->is_deleted && one->id == schema_.id && request_.state.referrers_of(*one).empty())
        request_.decision.records.push_back(RegistryRecord::tombstone_of(*one));
  }

  // A known id keeps its stored text, because Confluent's registry rejects any other.
  void choose_id(const Versions& all) {
    StoredSchemaPtr twin = find_in(all);
    if (!twin && stored_form() == Form::stored) twin = find_twin();
    if (!twin) {
      schema_.text = parsed().text(stored_form());
      check_size();
      parse();  // The printed text may exceed a limit.
      twin = find_twin();
    }
    if (twin) {
      const std::int32_t version = schema_.version;
      schema_ = *twin;
      std::tie(schema_.subject, schema_.version, schema_.is_deleted) = std::tuple(subject_, version, false);
      return;
    }
    const std::int32_t highest = request_.state.highest_id(context_of(subject_));
    if (highest == INT32_MAX) reject_call(RegistryCode::not_permitted, "This context has no free ids");
    schema_.id = highest + 1;
  }

  // The text stays as the other registry has stored it.  An id concerns all subjects.
  void prepare_import() {
    request_.require(SubjectAccess::configure, "");
    if (schema_.id <= 0)
      reject_call(RegistryCode::not_permitted,
                  "Subject {} or the registry is in the mode IMPORT, so a schema needs its id. If `muir schema import` "
                  "was interrupted, run it again",
                  subject_);
    parsed();
    if (const auto known = request_.state.with_id(context_of(subject_), schema_.id); !known.empty()) {
      const StoredSchemaPtr twin = find_in({known.front().second});
      if (!twin) reject_call(RegistryCode::not_permitted, "The id {} belongs to another schema", schema_.id);
      schema_.text = twin->text;
    }
    if (const auto old = request_.state.find(subject_, schema_.version); old && old->id != schema_.id)
      reject_call(RegistryCode::not_permitted, "Version {} of {} exists, with the id {}", old->version, subject_,
                  old->id);
    if (schema_.guid.empty()) schema_.guid = schema_.compute_guid();
  }

  RegistryRequest& request_;
  const std::string subject_;
  StoredSchema schema_;
  PayloadSchemaPtr parsed_;
};

constexpr RegistryRoute kRegistrationRoutes[] = {
    {"POST", "subjects/*", [](RegistryRequest& request) { return Candidate(request).look_up(); }},
    {"POST", "subjects/*/versions", [](RegistryRequest& request) { return Candidate(request).add(); }},
    {"POST", "compatibility/subjects/*/versions", [](RegistryRequest& request) { return Candidate(request).check(); }},
    {"POST", "compatibility/subjects/*/versions/*",
     [](RegistryRequest& request) { return Candidate(request).check(); }},
};

}  // namespace

std::span<const RegistryRoute> registration_routes() { return kRegistrationRoutes; }

}  // namespace muir::server
