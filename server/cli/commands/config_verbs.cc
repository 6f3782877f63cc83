#include "server/cli/commands/config_verbs.h"

#include <memory>

#include <fmt/format.h>

#include "server/cli/command_line/printable_text.h"
#include "server/client/admin/configs.h"
#include "server/client/admin/quotas.h"
#include "server/client/admin/removal_preview.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/key_suggestion.h"
#include "server/config/keys/key_table.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using operations::ClusterConnection;
using operations::invalid_argument;
using operations::JsonResult;

struct ConfigOptions {
  std::string topic;
  std::string broker;
  bool is_broker_defaults = false;
  std::string group;
  std::string client_metrics;
  bool shows_all = false;
  bool is_confirmed = false;
  std::string accepted;
  std::vector<std::string> words;

  operations::OperationResult<operations::ConfigResource> resource() const {
    if (!topic.empty()) return operations::ConfigResource{operations::ConfigResource::Type::topic, topic};
    if (!group.empty()) return operations::ConfigResource{operations::ConfigResource::Type::group, group};
    if (!client_metrics.empty())
      return operations::ConfigResource{operations::ConfigResource::Type::client_metrics, client_metrics};
    if (!broker.empty() || is_broker_defaults)
      return operations::ConfigResource{operations::ConfigResource::Type::broker, broker};
    return invalid_argument("Name a resource.");
  }
};

JsonResult describe_settings(ClusterConnection& cluster, const ConfigOptions& options) {
  const auto resource = options.resource();
  if (!resource) return resource.error();
  return describe_configs(cluster, *resource,
                          options.shows_all ? operations::ConfigScope::all : operations::ConfigScope::own);
}

// A broker stores keys that it does not know, because they may be those of a plug-in.
void warn_about_misspelled_key(const std::string& key) {
  if (find_broker_key(key) != nullptr) return;
  if (const std::string suggestion = suggest_broker_key(key); !suggestion.empty())
    fmt::print(stderr, "muir: brokers do not know the key {}{}\n", escape_controls(key), suggestion);
}

JsonResult change_settings(ClusterConnection& cluster, const operations::ConfigResource& resource,
                           const operations::ConfigChanges& changes, const ConfigOptions& options) {
  const JsonResult removal = options.is_confirmed ? json::value() : preview_config_change(cluster, resource, changes);
  if (!removal) return removal.error();
  JsonResult result = alter_configs(cluster, resource, changes, options.accepted, !removal->is_null());
  if (!result || removal->is_null()) return result;
  return invalid_argument(cell_text(removal->at("text")) + " Add --yes to do it.");
}

JsonResult set(ClusterConnection& cluster, const ConfigOptions& options) {
  const auto resource = options.resource();
  if (!resource) return resource.error();
  const auto values = parse_assignments(options.words);
  if (!values) return values.error();
  if (resource->type == operations::ConfigResource::Type::broker)
    for (const auto& [key, value] : *values) warn_about_misspelled_key(key);
  return change_settings(cluster, *resource, operations::ConfigChanges(values->begin(), values->end()), options);
}

JsonResult remove_configs(ClusterConnection& cluster, const ConfigOptions& options) {
  const auto resource = options.resource();
  if (!resource) return resource.error();
  operations::ConfigChanges changes;
  for (const std::string& key : options.words) {
    if (key.find('=') != std::string::npos) return invalid_argument("Name the keys to delete without values.");
    changes[key] = std::nullopt;
  }
  return change_settings(cluster, *resource, changes, options);
}

void show_configs(const json::value& result, Report& report) {
  json::value configs = result.at("configs");
  for (json::value& config : configs.as_array())
    if (config.at("is_sensitive").as_bool()) config.at("value") = "[hidden]";
  report.add_table(configs, {{"KEY", "name"}, {"SOURCE", "source"}, {"VALUE", "value"}});
}

void show_change(const json::value& result, std::string_view subject, Report& report) {
  const bool is_deletion = !result.at("deleted").as_array().empty();
  report.add_sentence(fmt::format("{} {} for {}.", is_deletion ? "Deleted" : "Set",
                                  cell_text(result.at(is_deletion ? "deleted" : "set")), subject));
}

void show_config_change(const json::value& result, Report& report) {
  const std::string name = cell_text(result.at("resource_name"));
  show_change(result, name.empty() ? "all brokers" : cell_text(result.at("resource_type")) + " " + name, report);
}

struct QuotaOptions {
  struct Part {
    std::string name;
    bool is_default = false;
  };

  std::map<std::string, Part> parts;  // By Kafka's name of the entity type.
  std::vector<std::string> words;

  operations::QuotaEntity entity() const {
    operations::QuotaEntity entity;
    for (const auto& [type, part] : parts) {
      if (!part.name.empty()) entity[type] = part.name;
      if (part.is_default) entity[type] = std::nullopt;
    }
    return entity;
  }
};

JsonResult set_quotas(ClusterConnection& cluster, const QuotaOptions& options) {
  const auto values = parse_assignments(options.words);
  if (!values) return values.error();
  operations::QuotaChanges changes;
  for (const auto& [key, text] : *values) {
    const auto value = parse_number<double>(text);
    if (!value) return invalid_argument(fmt::format("{} needs a number, not '{}'.", key, text));
    changes[key] = value;
  }
  return alter_quotas(cluster, options.entity(), changes);
}

JsonResult delete_quotas(ClusterConnection& cluster, const QuotaOptions& options) {
  operations::QuotaChanges changes;
  for (const std::string& key : options.words) changes[key] = std::nullopt;
  return alter_quotas(cluster, options.entity(), changes);
}

std::string entity_text(const json::value& entity) {
  std::vector<std::string> parts;
  for (const json::value& part : entity.as_array()) {
    const std::string type = cell_text(part.at("type"));
    parts.push_back(part.at("name").is_null() ? "default-" + type : type + "=" + cell_text(part.at("name")));
  }
  return join(parts, " ");
}

void show_quota_change(const json::value& result, Report& report) {
  show_change(result, entity_text(result.at("entity")), report);
}

}  // namespace

void show_quotas(const json::value& result, Report& report) {
  report.add_table(result.at("quotas"), {{"ENTITY", "entity", entity_text}, {"QUOTAS", "values"}});
}

void add_config_verbs(Verbs& verbs, const Command& config, const Command& own_options) {
  const auto options = std::make_shared<ConfigOptions>();
  const auto add_with_resource = [&](Verb verb) {
    const Command command = verbs.add(config, std::move(verb));
    own_options.exclude(command);
    const Command resource = command.add_group("Resource", 1, 1);
    resource.add("-t,--topic", options->topic, "Name of a topic").not_empty();
    resource.add("--broker", options->broker, "Id of a broker").not_empty();
    resource.add_flag("--broker-defaults", options->is_broker_defaults, "All brokers that have no value of their own");
    resource.add("-g,--group", options->group, "Id of a group").not_empty();
    resource.add("--client-metrics", options->client_metrics, "Name of a subscription to client metrics").not_empty();
    return command;
  };
  add_with_resource({"describe", "Show the configuration of a topic, a broker, a group or client metrics",
                     "muir config describe --topic orders --all",
                     [options](ClusterConnection& cluster) { return describe_settings(cluster, *options); },
                     show_configs})
      .add_flag("--all", options->shows_all, "Also show inherited values and defaults");
  const Command setting = add_with_resource(
      {"set", "Set configuration keys in a running cluster", "muir config set --topic orders retention.ms=86400000",
       [options](ClusterConnection& cluster) { return set(cluster, *options); }, show_config_change});
  setting.add("SETTING", options->words, "KEY=VALUE").required();
  const Command deleting =
      add_with_resource({"delete", "Delete configuration keys, so that they have their defaults again",
                         "muir config delete --topic orders retention.ms",
                         [options](ClusterConnection& cluster) { return remove_configs(cluster, *options); },
                         show_config_change, Verb::Effect::destructive});
  deleting.add("KEY", options->words, "Name of a key").required();
  for (const Command& command : {setting, deleting}) {
    command.add("--accept", options->accepted, "coordinator-state: end the compaction of a coordinator's topic");
    command.add_flag("--yes", options->is_confirmed, "Do it also if it removes records; without this, say how many");
  }
}

void add_quota_verbs(Verbs& verbs, const Command& quota) {
  const auto options = std::make_shared<QuotaOptions>();
  const auto add_with_entity = [&](Verb verb) {
    const Command command = verbs.add(quota, std::move(verb));
    for (const auto& [type, noun] :
         {std::pair("user", "user"), std::pair("client-id", "client id"), std::pair("ip", "IP address")}) {
      const Command part = command.add_group(fmt::format("By {}", noun), 0, 1);
      part.add(fmt::format("--{}", type), options->parts[type].name, fmt::format("This {}", noun)).not_empty();
      part.add_flag(fmt::format("--default-{}", type), options->parts[type].is_default,
                    fmt::format("Each {} without a quota of its own", noun));
    }
    return command;
  };
  add_with_entity({"list", "List all quotas, or those of some clients", "muir quota list --user alice",
                   [options](ClusterConnection& cluster) { return list_quotas(cluster, options->entity()); },
                   show_quotas});
  add_with_entity({"set", "Set quotas", "muir quota set --user alice producer_byte_rate=1048576",
                   [options](ClusterConnection& cluster) { return set_quotas(cluster, *options); }, show_quota_change})
      .add("QUOTA", options->words,
           "KEY=NUMBER, with producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate or, "
           "for an IP address, connection_creation_rate")
      .required();
  add_with_entity({"delete", "Delete quotas", "muir quota delete --user alice producer_byte_rate",
                   [options](ClusterConnection& cluster) { return delete_quotas(cluster, *options); },
                   show_quota_change, Verb::Effect::destructive})
      .add("KEY", options->words, "Name of a quota")
      .required();
}

}  // namespace muir::server
