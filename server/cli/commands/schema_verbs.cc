#include "server/cli/commands/schema_verbs.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/client/schemas/subjects.h"
#include "server/config/files/config_text.h"
#include "server/config/files/settings_file.h"
#include "server/schemas/payload_schema.h"
#include "wire/base/java_integer.h"
#include "wire/base/read_file.h"
#include "wire/base/text.h"
#include "wire/codec/json_members.h"
#include "wire/codec/utf8.h"

namespace muir::server {

namespace {

namespace json = boost::json;
using operations::ClusterConnection;
using operations::invalid_argument;
using operations::JsonResult;

struct SchemaOptions {
  std::string subject, version, file, type, level, url;
  std::optional<std::int32_t> id;
  std::vector<std::string> references;
  bool with_deleted = false, normalizes = false, is_permanent = false, is_confirmed = false;
};

// Avro is JSON too, so the ending .json says nothing.
std::string schema_type_of(const SchemaOptions& options, const std::string& text) {
  if (!options.type.empty()) return to_upper(options.type);
  if (to_lower(options.file).ends_with(".proto")) return "PROTOBUF";
  const json::value parsed = json_members::parse_or_null(text);
  if (to_lower(options.file).ends_with(".avsc") || json_members::text(parsed, "type") == "record") return "AVRO";
  return json_members::text(parsed, "type") == "object" || json_members::find(parsed, "$schema") != nullptr ? "JSON"
                                                                                                            : "";
}

JsonResult send_schema(ClusterConnection& cluster, const SchemaOptions& options, std::vector<std::string> path) {
  auto text = read_named_file(options.file == "-" ? "/dev/stdin" : options.file);
  if (!text) return invalid_argument(text.error().message);
  if (is_utf_16(*text) || !wire::is_valid_utf8(*text))
    return invalid_argument(options.file + " must be saved as UTF-8.");
  if (text->starts_with("\xef\xbb\xbf")) text->erase(0, 3);
  const std::string type = schema_type_of(options, *text);
  if (type.empty()) {
    const SchemaText whole{"", *text};
    const auto as_json = parse_payload_schema("JSON", {&whole, 1});
    return invalid_argument(trim(*text).starts_with('{') && !as_json
                                ? fmt::format("{}: {}", options.file, as_json.error().message)
                                : "Give --type avro, protobuf or json.");
  }
  const auto named = parse_assignments(options.references);
  if (!named) return named.error();
  json::array references;
  for (const auto& [name, target] : *named) {
    const std::size_t colon = target.rfind(':');
    const auto version =
        colon == std::string::npos ? std::nullopt : parse_java_integer<std::int32_t>(target.substr(colon + 1));
    references.push_back(
        {{"name", name}, {"subject", version ? target.substr(0, colon) : target}, {"version", version.value_or(-1)}});
  }
  const json::object body{{"schemaType", type}, {"schema", *text}, {"references", references}};
  return RegistryClient(cluster).call({"POST",
                                       std::move(path),
                                       {{"verbose", "true"}, {"normalize", options.normalizes ? "true" : "false"}},
                                       json::serialize(body)});
}

JsonResult register_schema(ClusterConnection& cluster, const SchemaOptions& options) {
  if (const auto named = check_subject_name(RegistryClient(cluster), options.subject); !named) return named.error();
  return send_schema(cluster, options, {"subjects", options.subject, "versions"});
}

JsonResult check_schema(ClusterConnection& cluster, const SchemaOptions& options) {
  JsonResult result = send_schema(cluster, options, {"compatibility", "subjects", options.subject, "versions"});
  if (result && !RegistryClient(cluster).call({.path = {"subjects", options.subject, "versions"}})) {
    json::value& warnings = result->as_object()["warnings"];
    (warnings.is_array() ? warnings.get_array() : warnings.emplace_array())
        .emplace_back("The subject has no versions to compare with.");
  }
  return result;
}

JsonResult list_schemas(ClusterConnection& cluster, const SchemaOptions& options) {
  return list_subjects(RegistryClient(cluster), options.with_deleted);
}

JsonResult get_schema(ClusterConnection& cluster, const SchemaOptions& options) {
  if (options.id ? !(options.subject + options.version).empty() : options.subject.empty())
    return invalid_argument("Give either a subject or --id.");
  if (options.id) return RegistryClient(cluster).call({.path = {"schemas", "ids", std::to_string(*options.id)}});
  return describe_subject(RegistryClient(cluster), options.subject,
                          options.version.empty() ? "latest" : options.version);
}

JsonResult delete_schema(ClusterConnection& cluster, const SchemaOptions& options) {
  const auto config = RegistryClient(cluster).call({.path = {"config", options.subject}});
  if (const std::string_view target = config ? json_members::text(*config, "alias") : ""; !target.empty())
    return invalid_argument(
        fmt::format("{} is an alias of {}. Name that subject to delete its versions.", options.subject, target));
  if (options.is_confirmed)
    return delete_versions(RegistryClient(cluster), options.subject, options.version, options.is_permanent);
  if (auto known = RegistryClient(cluster).call(
          {.path = {"subjects", options.subject, "versions"}, .query = {{"deleted", "true"}}});
      !known)
    return known;
  return invalid_argument(fmt::format("This would delete {} of {}. Records with these schemas {}. Add --yes to do it.",
                                      options.version.empty() ? "all versions" : "version " + options.version,
                                      options.subject,
                                      options.is_permanent ? "could not be read any more" : "stay readable"));
}

JsonResult schema_level(ClusterConnection& cluster, const SchemaOptions& options) {
  RegistryCall reading{.path = {"config"}, .query = {{"defaultToGlobal", "true"}}};
  if (!options.subject.empty()) reading.path.push_back(options.subject);
  if (!options.level.empty()) {
    if (auto set = RegistryClient(cluster).call(
            {"PUT", reading.path, {}, json::serialize(json::object{{"compatibility", options.level}})});
        !set)
      return set;
  }
  return RegistryClient(cluster).call(reading);
}

JsonResult import_registry(ClusterConnection& cluster, const SchemaOptions& options) {
  if (!options.url.empty() && options.url.find("://") == std::string::npos)
    return invalid_argument("--from must begin with http:// or https://.");
  ConfigMap keys;
  if (!options.file.empty()) {
    auto file = read_settings_file(options.file);
    if (!file) return invalid_argument(file.error().message);
    keys = std::move(file->keys);
  }
  if (!options.url.empty()) keys["schema.registry.url"] = options.url;
  keys.emplace("schema.registry.timeout.ms", std::to_string(cluster.timeout().count()));
  const auto settings = RegistrySettings::read(keys);
  if (!settings) return invalid_argument(settings.error().message);
  if (settings->urls.empty()) return invalid_argument("Give --from, or a file with schema.registry.url.");
  return import_schemas(RegistryClient(*settings, settings->urls.front()), RegistryClient(cluster),
                        [&](std::string_view text) { cluster.report_progress(text); });
}

void show_subjects(const json::value& result, Report& report) {
  report.add_table(
      result.at("subjects"),
      {{"SUBJECT", "subject"}, {"VERSION", "version"}, {"ID", "id"}, {"TYPE", "type"}, {"DELETED", "is_deleted"}});
}
void show_schema(const json::value& result, Report& report) { report.add_lines(json_members::text(result, "schema")); }
void show_registered(const json::value& result, Report& report) {
  report.add_fields(result, {{"Subject", "subject"}, {"Version", "version"}, {"Id", "id"}});
}
void show_deleted_versions(const json::value& result, Report& report) {
  report.add_fields(result, {{"Deleted versions", "versions"}});
}
void show_level(const json::value& result, Report& report) {
  report.add_fields(result, {{"Compatibility", "compatibilityLevel"}});
}
void show_import(const json::value& result, Report& report) {
  report.add_fields(result, {{"Subjects", "subject_count"}, {"Versions", "version_count"}, {"Added", "added_count"}});
}

void show_schema_check(const json::value& result, Report& report) {
  report.add_fields(result, {{"Compatible", "is_compatible"}});
  for (const json::value& message : result.at("messages").as_array()) report.add_sentence(cell_text(message));
}

int exit_code_of_check(const json::value& result) {
  return result.at("is_compatible") == true ? Verbs::kDone : Verbs::kUnhealthy;
}

}  // namespace

void add_schema_verbs(Verbs& verbs, const Command& schema) {
  const auto options = std::make_shared<SchemaOptions>();
  const auto with = [&options](JsonResult (*run)(ClusterConnection&, const SchemaOptions&)) {
    return [options, run](ClusterConnection& cluster) { return run(cluster, *options); };
  };
  verbs
      .add(schema, {"list", "List the subjects with their latest versions", "muir schema list", with(list_schemas),
                    show_subjects})
      .add_flag("--deleted", options->with_deleted, "Include what is softly deleted");
  const Command get =
      verbs.add(schema, {"get", "Print a schema", "muir schema get orders-value", with(get_schema), show_schema});
  get.add("SUBJECT", options->subject, "Subject").not_empty();
  get.add("--version", options->version, "Version; default: the latest").not_empty();
  get.add("--id", options->id, "Id of the schema, instead of a subject");
  const Command add =
      verbs.add(schema, {"register", "Add a version to a subject, unless it has this schema",
                         "muir schema register orders-value order.avsc", with(register_schema), show_registered});
  const Command check =
      verbs.add(schema, {"check", "Check a schema without registering it; exit with 4 if it is incompatible",
                         "muir schema check orders-value order.avsc", with(check_schema), show_schema_check,
                         Verb::Effect::harmless, exit_code_of_check});
  for (const Command& command : {add, check}) {
    command.add("SUBJECT", options->subject, "Subject, such as TOPIC-value").required().not_empty();
    command.add("FILE", options->file, "File with the schema, or - for the standard input").required();
    command.add("--type", options->type, "avro, protobuf or json; default: by the file");
    command.add("--reference", options->references, "NAME=SUBJECT[:VERSION], a schema that it uses; may be repeated")
        .take_one_value();
    command.add_flag("--normalize", options->normalizes, "Ignore the order of what has no meaningful order");
  }
  const Command level =
      verbs.add(schema, {"compatibility", "Show or set the level of compatibility",
                         "muir schema compatibility orders-value --set FULL", with(schema_level), show_level});
  level.add("SUBJECT", options->subject, "Subject; default: all that have no level of their own").not_empty();
  level.add("--set", options->level, "NONE, or BACKWARD, FORWARD or FULL, each also with _TRANSITIVE").not_empty();
  const Command remove = verbs.add(
      schema, {"delete", "Delete a subject or one version", "muir schema delete orders-value --version 1 --yes",
               with(delete_schema), show_deleted_versions, Verb::Effect::destructive});
  remove.add("SUBJECT", options->subject, "Subject").required().not_empty();
  remove.add("--version", options->version, "Only this version").not_empty();
  remove.add_flag("--permanent", options->is_permanent, "Remove what is softly deleted already");
  remove.add_flag("--yes", options->is_confirmed, "Do it; without this, only say what would be deleted");
  const Command copy = verbs.add(
      schema, {"import", "Copy another registry with its ids", "muir schema import --from http://registry:8081",
               with(import_registry), show_import, Verb::Effect::destructive});
  copy.add("--from", options->url, "URL of the other registry").not_empty();
  copy.add("--from-config", options->file, "File with schema.registry.url, basic.auth.user.info and so on").not_empty();
}

}  // namespace muir::server
