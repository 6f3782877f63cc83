#include "server/config/container/container_settings.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "server/config/container/bitnami_environment.h"
#include "server/config/container/former_security.h"
#include "server/config/container/image_family.h"
#include "server/config/container/image_places.h"
#include "server/config/container/kafka_environment.h"
#include "server/config/files/config_text.h"
#include "server/config/files/properties.h"
#include "server/config/files/properties_writer.h"

namespace muir::server {
namespace {

// The nodes of apache/kafka have this id unless CLUSTER_ID is set, and many compose files rely on it.
constexpr const char* kApacheClusterId = "5L6g3nShT-eMCtK--X86sw";

// The text of the file, which is checked alone so that an error names it; empty without one.
ConfigResult<std::string> read_file(const ContainerFiles& files, const std::string& file) {
  if (file.empty()) return std::string();
  const auto text = files.read(file);
  if (!text) return invalid_config(text.error().message);
  const auto keys = parse_properties(*text);
  if (!keys) return invalid_config(fmt::format("{}: {}", file, keys.error().message));
  return *text;
}

// Returns the mounted server.properties, or "".  Fails if there is another one that would be ignored.
ConfigResult<std::string> mounted_file(ImageFamily family, const Environment& environment,
                                       const ContainerFiles& files) {
  const auto own = mounted_settings(family, environment, files);
  const auto foreign =
      mounted_settings(family == ImageFamily::bitnami ? ImageFamily::apache : ImageFamily::bitnami, environment, files);
  std::string used = own.empty() ? "" : own.front();
  for (const std::string& file : foreign) {
    if (file == used) continue;
    if (const auto text = read_file(files, file); !text) return text.error();
    return invalid_config(
        fmt::format("{} would be ignored, because {} configures this node as the image of {}: remove one of the two",
                    file, used.empty() ? "the environment" : used, to_text(family)));
  }
  return used;
}

// Reads the variables of apache/kafka.  The settings and ids in those of bitnami/kafka become defaults.
ConfigResult<EnvironmentSettings> read_mixed_environment(Environment environment, const ContainerFiles& files) {
  Environment leftovers;
  for (const auto& [name, value] : environment)
    for (const char* prefix :
         {"KAFKA_CFG_", "KAFKA_KRAFT_", "KAFKA_CLUSTER_ID", "KAFKA_INITIAL_CONTROLLERS", "KAFKA_LOGS_DIRS"})
      if (name.starts_with(prefix)) leftovers[name] = value;
  for (const auto& [name, value] : leftovers) environment.erase(name);
  const auto of_bitnami = read_bitnami_environment(std::move(leftovers), files, false);
  if (!of_bitnami) return of_bitnami.error();
  const auto keys = parse_properties(of_bitnami->lines.text());
  if (!keys) return keys.error();
  auto settings = read_kafka_environment(std::move(environment), files);
  if (!settings) return settings;
  for (const auto& [key, value] : *keys) settings->defaults[key] = value;
  if (!settings->cluster_id) settings->cluster_id = of_bitnami->cluster_id;
  settings->initial_controllers = of_bitnami->initial_controllers;
  settings->unused.insert(settings->unused.end(), of_bitnami->unused.begin(), of_bitnami->unused.end());
  return settings;
}

ConfigResult<EnvironmentSettings> read_variables(const FamilyChoice& choice, const Environment& environment,
                                                 const ContainerFiles& files, bool has_file) {
  if (choice.family == ImageFamily::bitnami) return read_bitnami_environment(environment, files, has_file);
  return choice.has_bitnami_leftovers ? read_mixed_environment(environment, files)
                                      : read_kafka_environment(environment, files);
}

bool names_log_directory(const std::string& text, const std::vector<std::string>& overrides) {
  auto keys = parse_properties(text);
  if (keys) keys = with_overrides(std::move(*keys), overrides);
  return keys && (keys->contains("log.dirs") || keys->contains("log.dir"));
}

// Replaces the default log directory in `given` by the one with the data, or checks the configured ones.  Only a
// variable or an override may select a new directory beside existing data: files often keep the directory of an
// example.
ConfigResult<> locate_data(const std::string& file_text, const VariableLines& lines,
                           const std::vector<std::string>& overrides, const ContainerFiles& files,
                           GivenSettings& given) {
  std::string& log_dir = given.keys["log.dir"];
  const bool is_explicit = names_log_directory(lines.text(), overrides);
  if (is_explicit || given.keys.contains("log.dirs") || !is_image_log_directory(log_dir) ||
      names_log_directory(file_text, {})) {
    auto checked = check_no_other_data(split_list(setting_or(given.keys, "log.dirs", log_dir)), files);
    if (checked || !is_explicit) return checked;
    given.warnings.push_back(checked.error().message);
    return {};
  }
  const auto chosen = choose_log_directory(log_dir, files);
  if (!chosen) return chosen.error();
  log_dir = *chosen;
  return {};
}

void warn_of_unread(const std::vector<std::string>& found, const std::string& used,
                    std::vector<std::string>& warnings) {
  for (const std::string& file : found)
    if (file != used && file != kGeneratedSettings)
      warnings.push_back(fmt::format("The settings file {} has no effect, because other settings have priority", file));
}

void warn_of_unused(const std::vector<std::string>& unused, const std::string& file,
                    std::vector<std::string>& warnings) {
  if (unused.empty()) return;
  const std::string why = file.empty() ? "" : fmt::format(" with the settings file {}", file);
  warnings.push_back(fmt::format("Environment variables without effect{}: {}", why, join(unused, ", ")));
}

// Version 0.1.0 gave such a container the defaults of bitnami/kafka.
void warn_of_former_replication(const Environment& environment, GivenSettings& given) {
  std::vector<std::string> unset;
  for (const auto& [key, value] : bitnami_replication_defaults())
    if (!given.keys.contains(key)) unset.push_back(key);
  if (unset.empty()) return;
  given.warnings.push_back(fmt::format(
      "{} does not select the defaults of bitnami/kafka, as it did in Muir 0.1.0. With fewer than three brokers, set "
      "these to 1: {}",
      find_variable_of_bitnami(environment), join(unset, ", ")));
}

std::string describe(const FamilyChoice& choice, const std::string& file) {
  const std::string why = choice.variable.empty() ? "" : fmt::format(" because {} is set", choice.variable);
  return fmt::format("{}{}{}", to_text(choice.family), why, file.empty() ? "" : ", with " + file);
}

}  // namespace

ConfigResult<ContainerSettings> read_container_settings(const std::string& family, const Environment& environment,
                                                        const ContainerFiles& files,
                                                        const std::optional<std::string>& file,
                                                        const std::vector<std::string>& overrides) {
  const auto choice = choose_family(family, environment, files);
  if (!choice) return choice.error();
  const auto mounted = file ? ConfigResult<std::string>(*file) : mounted_file(choice->family, environment, files);
  if (!mounted) return mounted.error();
  auto variables = read_variables(*choice, environment, files, !mounted->empty());
  if (!variables) return variables.error();
  const auto fallbacks = fallback_settings(files);
  const bool needs_fallback = mounted->empty() && variables->lines.text().empty() && !fallbacks.empty();
  const std::string used = needs_fallback ? fallbacks.front() : *mounted;
  const auto text = read_file(files, used);
  if (!text) return text.error();

  const bool has_no_settings = trim(*text + variables->lines.text()).empty();
  if (has_no_settings) variables->defaults.merge(single_node_defaults());
  const std::string whole = write_properties(variables->defaults) + *text + "\n" + variables->lines.text();
  if (family == "auto" || choice->family == ImageFamily::bitnami)
    if (const auto kept = check_former_security(whole, environment, files, file, overrides); !kept) return kept.error();
  auto given = read_settings_text(used.empty() ? "the environment" : used, whole, overrides);
  if (!given) return invalid_config(variables->lines.name_variables(given.error().message));
  if (const auto located = locate_data(*text, variables->lines, overrides, files, *given); !located)
    return located.error();
  if (!file) {
    warn_of_unread(mounted_settings(choice->family, environment, files), used, given->warnings);
    warn_of_unread(fallbacks, used, given->warnings);
  }
  warn_of_unused(variables->unused, used, given->warnings);
  if (choice->has_bitnami_leftovers) warn_of_former_replication(environment, *given);
  if (choice->family == ImageFamily::bitnami && !mounted->empty()) {
    auto users = bitnami_users_for_file(environment, files, given->keys);
    if (!users) return users.error();
    variables->add_scram = std::move(*users);
  }
  ContainerSettings settings{std::move(*given),
                             std::move(variables->lines),
                             describe(*choice, used),
                             std::move(variables->cluster_id),
                             std::move(variables->add_scram),
                             std::move(variables->initial_controllers)};
  if (choice->family == ImageFamily::apache) settings.default_cluster_id = kApacheClusterId;
  settings.has_default_quorum = has_no_settings && !overrides_quorum(overrides);
  return settings;
}

bool overrides_quorum(const std::vector<std::string>& overrides) {
  return std::ranges::any_of(overrides, [](const std::string& one) {
    const std::string_view key = trim(std::string_view(one).substr(0, one.find('=')));
    return key == "controller.quorum.bootstrap.servers" || key == "controller.quorum.auto.join.enable";
  });
}

Environment process_environment() {
  Environment environment;
  for (char** entry = ::environ; entry != nullptr && *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const auto equals = text.find('=');
    if (equals != std::string_view::npos) environment.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return environment;
}

}  // namespace muir::server
