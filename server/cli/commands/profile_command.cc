#include "server/cli/commands/profile_command.h"

#include <memory>

#include <fmt/format.h>

#include "server/cli/commands/verbs.h"
#include "server/cli/target/client_properties.h"
#include "server/cli/target/profiles.h"
#include "server/client/admin/json_values.h"
#include "server/config/files/file_letters.h"
#include "server/config/files/properties.h"
#include "server/config/files/settings_file.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using operations::json_text;

struct ProfileOptions {
  Profiles profiles;
  std::string name;
  std::string bootstrap_servers;
  std::string command_config;
  std::string kcat_config;
  std::vector<std::string> set;
  std::vector<std::string> unset;
  bool is_json = false;
};

using ProfileResult = ClientResult<json::object>;

// References to config providers stay as they are, so that their secrets are not copied.
ClientResult<ConfigMap> read_unresolved(const std::string& file) {
  const FileText text = read_named_file(file);
  if (!text) return client_error(text.error().message);
  auto keys = parse_properties(*text);
  if (keys && wants_utf_8(*keys)) keys = parse_properties(*text, TextEncoding::utf_8);
  const auto checked = keys ? check_byte_order_mark(*keys) : ConfigResult<>(keys.error());
  if (!checked) return client_error(file + ": " + checked.error().message);
  return std::move(*keys);
}

ClientResult<ConfigMap> read_profile(const Profiles& profiles, const std::string& name) {
  const auto file = profiles.file_of(name);
  if (!file) return file.error();
  return read_unresolved(*file);
}

json::object profile_change(const ProfileOptions& options, const std::string& message) {
  return {{"name", json_text(options.name)}, {"message", json_text(message)}};
}

ProfileResult save_profile(const ProfileOptions& options, ClientProperties settings) {
  const auto given = with_overrides({}, options.set);
  if (!given) return client_error("Expected KEY=VALUE.");
  settings.add(*given);
  ConfigMap keys = settings.keys();
  for (const std::string& key : options.unset)
    if (keys.erase(key) == 0) return client_error(fmt::format("The profile {} has no key {}.", options.name, key));
  std::string& brokers = keys["bootstrap.servers"];
  if (!options.bootstrap_servers.empty()) brokers = options.bootstrap_servers;
  if (brokers.empty()) return client_error("A profile needs brokers: give -b or bootstrap.servers.");
  for (auto& [key, value] : keys) {  // A profile is used from any directory.
    std::error_code ignored;
    if (key.ends_with(".location") && std::filesystem::exists(value, ignored))
      value = std::filesystem::absolute(value, ignored).string();
  }
  if (const auto written = options.profiles.write(options.name, keys); !written) return written.error();
  return profile_change(options, fmt::format("Saved the profile {} for {}.", options.name, brokers));
}

ProfileResult create_profile(const ProfileOptions& options) {
  if (options.profiles.file_of(options.name))
    return client_error(fmt::format("The profile {} exists. Change it with `muir profile set`.", options.name));
  ClientProperties settings;
  if (!options.command_config.empty()) {
    const auto keys = read_unresolved(options.command_config);
    if (!keys) return keys.error();
    settings.add(*keys);
  }
  if (!options.kcat_config.empty())
    if (const auto added = settings.add_kcat_file(options.kcat_config); !added) return added.error();
  return save_profile(options, std::move(settings));
}

ProfileResult change_profile(const ProfileOptions& options) {
  if (options.set.empty() && options.unset.empty()) return client_error("Give KEY=VALUE or --unset KEY.");
  const auto keys = read_profile(options.profiles, options.name);
  if (!keys) return keys.error();
  ClientProperties settings;
  settings.add(*keys);
  return save_profile(options, std::move(settings));
}

ProfileResult use_profile(const ProfileOptions& options) {
  if (const auto chosen = options.profiles.set_default(options.name); !chosen) return chosen.error();
  std::string message = options.name == Profiles::kNone ? "No profile is the default."
                                                        : fmt::format("The profile {} is the default.", options.name);
  if (const std::string other = Profiles::named_by_environment(); !other.empty() && other != options.name)
    message += fmt::format(" MUIR_PROFILE={} overrides that in this shell.", other);
  return profile_change(options, message);
}

ProfileResult delete_profile(const ProfileOptions& options) {
  if (const auto removed = options.profiles.remove(options.name); !removed) return removed.error();
  return profile_change(options, fmt::format("Deleted the profile {}.", options.name));
}

ProfileResult list_profiles(const ProfileOptions& options) {
  const auto by_default = options.profiles.default_name();
  if (!by_default) return by_default.error();
  const std::string of_environment = Profiles::named_by_environment();
  json::array profiles, warnings;
  for (const std::string& name : options.profiles.names()) {
    auto keys = read_profile(options.profiles, name);
    if (!keys) warnings.emplace_back(json_text(keys.error().message));
    profiles.push_back(json::object{{"name", name},
                                    {"bootstrap_servers", json_text(keys ? (*keys)["bootstrap.servers"] : "")},
                                    {"is_active", name == (of_environment.empty() ? *by_default : of_environment)}});
  }
  return json::object{{"profiles", std::move(profiles)}, {"warnings", std::move(warnings)}};
}

ProfileResult describe_profile(const ProfileOptions& options) {
  const auto file = options.profiles.file_of(options.name);
  if (!file) return file.error();
  const auto keys = read_unresolved(*file);
  if (!keys) return keys.error();
  json::array settings;
  for (const auto& [key, value] : *keys) {
    const bool is_shown =
        is_public_client_key(key) || (key.ends_with(".url") && value.find_first_of("@?") == std::string::npos);
    settings.push_back(json::object{{"key", json_text(key)}, {"value", json_text(is_shown ? value : "[hidden]")}});
  }
  return json::object{{"name", options.name}, {"file", json_text(*file)}, {"settings", std::move(settings)}};
}

void show_profile_result(const json::value& result, Report& report) {
  if (const json::value* const message = result.as_object().if_contains("message")) {
    report.add_sentence(cell_text(*message));
  } else if (const json::value* const profiles = result.as_object().if_contains("profiles")) {
    report.add_table(*profiles, {{"PROFILE", "name"}, {"BROKERS", "bootstrap_servers"}, {"ACTIVE", "is_active"}});
  } else {
    report.add_fields(result, {{"Profile", "name"}, {"File", "file"}});
    report.add_table(result.at("settings"), {{"KEY", "key"}, {"VALUE", "value"}});
  }
}

}  // namespace

void add_profile_command(const Command& program) {
  const Command profile = program.add_command("profile", "Save the brokers and client settings of clusters by name");
  profile.require_command();
  const auto options = std::make_shared<ProfileOptions>();
  const auto add = [&](const char* name, const char* description, ProfileResult (*run)(const ProfileOptions&)) {
    const Command verb = profile.add_command(name, description);
    add_output_option(verb, options->is_json);
    verb.set_action([options, run] {
      const ProfileResult result = run(*options);
      return result ? Verbs::print_result(*result, options->is_json, show_profile_result)
                    : Verbs::print_error(operations::invalid_argument(result.error().message), options->is_json);
    });
    return verb;
  };
  add("list", "List the profiles", list_profiles);
  const Command describe = add("describe", "Show the settings of a profile, without its secrets", describe_profile);
  const Command create = add("create", "Create a profile", create_profile);
  const Command change = add("set", "Change the settings of a profile", change_profile);
  const Command use = add("use", "Make a profile the default of all commands", use_profile);
  const Command removal = add("delete", "Delete a profile", delete_profile);
  for (const Command& verb : {describe, create, change, removal})
    verb.add("NAME", options->name, "Name of the profile").required();
  create.add("-b,--bootstrap-server", options->bootstrap_servers, "Brokers: HOST:PORT,...").not_empty();
  create.add("--command-config", options->command_config, "Copy this file of Kafka's client settings").not_empty();
  create.add("-F,--kcat-config", options->kcat_config, "Copy this file of kcat's client settings").not_empty();
  create.add("-X,--property", options->set, "KEY=VALUE, a client setting; may be repeated").take_one_value();
  create.set_example("muir profile create staging -b staging.example.com:9093 --command-config client.properties");
  change.add("SETTING", options->set, "KEY=VALUE");
  change.add("--unset", options->unset, "KEY, a setting to remove; may be repeated").take_one_value();
  change.set_example("muir profile set staging schema.registry.url=https://registry.example.com");
  use.add("NAME", options->name, "Name of the profile, or none").required();
}

}  // namespace muir::server
