#include <algorithm>

#include <fmt/format.h>

#include "server/registry/registry_request.h"
#include "server/registry/schema_metadata.h"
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
      : request_(request), subject_(request.subject(SubjectAccess::read)), config_(request.config_of(subject_)) {
    json::object body = request.body();
    schema_ = StoredSchema::from_json(body);
    has_type_ = body.contains("schemaType");
    if (schema_.text.empty() && !body["schema"].is_structured() && !(schema_.metadata + schema_.rule_set).empty())
      take_latest_text();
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
    const Versions versions = request_.existing_versions_of(subject_, request_.flag("deleted"));
    StoredSchemaPtr found = find_in(versions, true);
    if (!found && has_metadata_settings(config_)) {
      complete(versions.back().get());
      found = find_in(versions, true);
    }
    if (!found) reject_call(RegistryCode::no_schema, "Schema not found");
    return request_.response_of(found);
  }

  json::value check() {
    Versions versions = request_.versions_of(subject_, false);
    const bool has_version = request_.names.size() > 1 &&
                             !(versions.empty() && (request_.names[1] == "latest" || request_.names[1] == "-1"));
    if (has_version) versions = {request_.version_in_path(subject_, false)};
    complete(versions.empty() ? nullptr : versions.back().get());
    const std::vector<std::string> problems = problems_with(versions);
    json::object out{{"is_compatible", problems.empty()}};
    if (request_.flag("verbose")) out["messages"] = json::array(problems.begin(), problems.end());
    return with_warnings(std::move(out));
  }

  // Clients cache the response under its text, and expect their own form of it.
  json::value add() {
    const std::string given = schema_.text;
    json::object out = request_.response_of(find_or_add());
    out["schema"] = given;
    return with_warnings(std::move(out));
  }

 private:
  using Form = PayloadSchema::Form;

  // A request with only metadata or rules adds them to the latest schema.
  void take_latest_text() {
    const Versions live = request_.versions_of(subject_, false);
    if (live.empty()) return;
    request_.spend(live.back()->memory_bytes());
    std::tie(schema_.type, schema_.text, schema_.references) =
        std::tie(live.back()->type, live.back()->text, live.back()->references);
  }

  json::object with_warnings(json::object out) const {
    if (parsed_ && !parsed_->warnings().empty())
      out["warnings"] = json::array(parsed_->warnings().begin(), parsed_->warnings().end());
    return out;
  }

  bool complete(const StoredSchema* latest) {
    request_.leave_shard();
    return complete_metadata(schema_, latest, config_);
  }

  bool is_set(std::string_view key, bool value = true) const {
    return config_.contains(key) && config_.at(key) == value;
  }

  // The version -1 asks for this schema as the latest one.
  StoredSchemaPtr find_or_add() {
    const Versions live = request_.versions_of(subject_, false), all = request_.versions_of(subject_, true);
    const StoredSchema* const latest = live.empty() ? nullptr : live.back().get();
    const bool is_import = request_.mode_of(subject_) == "IMPORT";
    const StoredSchema given = schema_;
    if (!is_import && has_metadata_settings(config_)) complete(latest);
    Versions fitting = live;
    std::erase_if(fitting, [&](const auto& one) {
      return (schema_.id > 0 && one->id != schema_.id) || (schema_.version > 0 && one->version != schema_.version) ||
             (schema_.version == -1 && one.get() != latest);
    });
    if (StoredSchemaPtr known = find_in(fitting, true)) return known;
    schema_ = given;
    request_.require(SubjectAccess::write, subject_);
    request_.require_writable(subject_);
    if (all.size() >= kVersionsMax || (!all.empty() && all.back()->version == INT32_MAX))
      reject_call(RegistryCode::too_large, "The subject has too many versions. Delete some permanently");
    const std::int32_t next = all.empty() ? 1 : all.back()->version + 1;
    if (schema_.version <= 0) schema_.version = next;
    if (is_import) {
      prepare_import();
    } else {
      if (schema_.version != next) reject_schema("its version must be the next one, {}", next);
      if (complete(latest) || given.version != 0) set_version_property(schema_);
      check_size();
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
      reject_schema("{}{}", result.error().message, has_type_ ? "" : " (read as Avro, since schemaType is missing)");
    return *result;
  }

  const PayloadSchema& parsed() { return *(parsed_ ? parsed_ : parsed_ = parse()); }

  Form stored_form() const {
    return request_.flag("normalize") || is_set("normalize") ? Form::normalized : Form::stored;
  }

  // The stored text may be from another registry, so it is parsed and printed again.  A .proto file equals its
  // descriptor.  If it `may_be_resolved`, an Avro schema equals one that takes some of its types from references.
  StoredSchemaPtr find_in(Versions versions, bool may_be_resolved = false) {
    may_be_resolved &= schema_.type == "AVRO" && schema_.references.empty();
    const auto has_references = [this](const StoredSchemaPtr& one) {
      return std::ranges::is_permutation(one->references, schema_.references);
    };
    std::erase_if(versions, [&](const StoredSchemaPtr& one) {
      if (one->type != schema_.type) return true;
      if (!has_references(one) && !(may_be_resolved && request_.unreadable_reference(*one).empty())) return true;
      if (const std::size_t bytes = schema_.metadata.size() + schema_.rule_set.size(); bytes > 0)
        request_.spend(16 * (bytes + one->metadata.size() + one->rule_set.size()));
      return !finds_metadata_of(schema_, *one);
    });
    std::ranges::reverse(versions);
    const auto with_text = [&](const std::string& text) -> StoredSchemaPtr {
      const auto same =
          std::ranges::find_if(versions, [&](const auto& one) { return one->text == text && has_references(one); });
      return same == versions.end() ? nullptr : *same;
    };
    if (StoredSchemaPtr same = with_text(schema_.text); same || versions.empty()) return same;
    if (schema_.type != "PROTOBUF" && !json_members::parse_or_null(schema_.text).is_null())
      if (StoredSchemaPtr same = with_text(without_json_spaces(schema_.text))) return same;
    const Form form = schema_.type == "JSON" ? stored_form() : Form::resolved;
    const std::string digest = text_digest(parsed().text(form));
    const auto equal =
        std::ranges::find_if(versions, [&](const auto& one) { return request_.digest_of(one, form) == digest; });
    return equal == versions.end() ? nullptr : *equal;
  }

  // A flaw that another registry has accepted blocks neither the next version, nor that schema in another subject.
  void reject_new_flaw(const Versions& versions) {
    if (parsed().flaw().empty() || is_set("validateNewSchemas", false) || find_twin()) return;
    if (!versions.empty()) {
      if (const auto old = request_.parse(versions.back()); old && (*old)->flaw() == parsed().flaw()) return;
    }
    reject_schema("{}", parsed().flaw());
  }

  std::vector<std::string> problems_with_reserved_fields(const Versions& versions) {
    std::vector<std::string> problems;
    const std::vector<std::string> reserved = reserved_fields_of(schema_);
    for (const std::string& name : versions.empty() ? reserved : reserved_fields_of(*versions.back()))
      if (!std::ranges::binary_search(reserved, name)) problems.push_back(name + ": the field is no longer reserved");
    for (const std::string& name : reserved)
      if (parsed().has_field(name)) problems.push_back(name + ": the field is reserved");
    problems.resize(std::min(problems.size(), Comparison::kProblemsMax));
    return problems;
  }

  std::vector<std::string> problems_with(Versions versions) {
    reject_new_flaw(versions);
    if (const auto name = is_set("validateRules") ? repeated_rule_name(schema_) : std::nullopt)
      reject_schema("two rules have the name \"{}\"", *name);
    if (is_set("validateFields"))
      if (auto problems = problems_with_reserved_fields(versions); !problems.empty()) return problems;
    const std::string_view level = json_members::text(config_, "compatibilityLevel"),
                           property = json_members::text(config_, "compatibilityGroup");
    if (const std::string group = metadata_property(schema_.metadata, property); !group.empty())
      std::erase_if(versions, [&](const auto& one) { return metadata_property(one->metadata, property) != group; });
    Comparison comparison;
    comparison.is_lenient = json_members::text(config_, "compatibilityPolicy") == "LENIENT";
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
      if (const auto hidden = comparison.problems.empty() ? "" : request_.unreadable_reference(**at); !hidden.empty())
        return {fmt::format("version {} is not compatible; the reasons need the permission to read {}", (*at)->version,
                            hidden)};
      if (!comparison.problems.empty() || !level.ends_with("TRANSITIVE")) break;
    }
    return std::move(comparison.problems);
  }

  // Returns a version in the same context that has exactly this content.  Version 0.2.0 kept the escapes of JSON.
  StoredSchemaPtr find_twin() {
    std::vector<std::string> texts{parsed().text(stored_form())};
    if (stored_form() == Form::stored) texts.insert(texts.begin(), schema_.text);
    if (stored_form() == Form::stored && schema_.type == "JSON") texts.push_back(without_json_spaces(schema_.text));
    StoredSchema wanted = schema_;
    for (std::string& text : texts) {
      wanted.text = std::move(text);
      for (const auto& [key, one] : request_.state.with_guid(wanted.compute_guid()))
        if (context_of(one->subject) == context_of(subject_) && one->has_content_of(wanted)) return one;
    }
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
    if (!twin) twin = find_twin();
    if (twin) {
      const std::int32_t version = schema_.version;
      schema_ = *twin;
      std::tie(schema_.subject, schema_.version, schema_.is_deleted) = std::tuple(subject_, version, false);
      return;
    }
    schema_.text = parsed().text(stored_form());
    schema_.guid = schema_.compute_guid();
    check_size();
    parse();  // The printed text may exceed a limit.
    schema_.id = next_id();
  }

  // The gap differs after each loss, because the ids after an earlier gap may be lost too.
  std::int32_t next_id() {
    constexpr std::uint32_t kGapMin = 1'000'000;
    const std::string_view context = context_of(subject_);
    std::int64_t id = std::int64_t{request_.state.highest_id(context)} + 1;
    if (const std::uint32_t losses = request_.caller.losses;
        losses != 0 && losses != request_.state.known_losses(context)) {
      id += std::min<std::int64_t>(kGapMin + losses % kGapMin, (INT32_MAX - id) / 2);
      request_.decision.records.push_back(RegistryRecord::of_losses(context, losses));
    }
    if (id > INT32_MAX) reject_call(RegistryCode::not_permitted, "This context has no free ids");
    return static_cast<std::int32_t>(id);
  }

  // The text stays as the other registry has stored it, also if a reference is lost.  An id concerns all subjects.
  void prepare_import() {
    request_.require(SubjectAccess::configure, "");
    if (schema_.id <= 0)
      reject_call(RegistryCode::not_permitted,
                  "Subject {} or the registry is in the mode IMPORT, so a schema needs its id. If `muir schema import` "
                  "was interrupted, run it again",
                  subject_);
    if (texts_of(request_.state, schema_)) parsed();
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
  const json::object config_;
  StoredSchema schema_;
  bool has_type_ = false;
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
