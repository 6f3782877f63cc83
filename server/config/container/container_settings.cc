#include "server/config/container/container_settings.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "server/config/config_text.h"
#include "server/config/container/bitnami_environment.h"
#include "server/config/container/image_family.h"
#include "server/config/container/kafka_environment.h"
#include "server/config/properties.h"
#include "server/config/properties_writer.h"

namespace muir::server {
namespace {

// The nodes of apache/kafka have this id unless CLUSTER_ID is set, and many compose files rely on it.
constexpr const char* kApacheClusterId = "5L6g3nShT-eMCtK--X86sw";

// Where an image has its server.properties if somebody mounts one; empty: nowhere.
std::string mounted_file(ImageFamily family, const Environment& environment) {
  if (family == ImageFamily::apache) return "/mnt/shared/config/server.properties";
  return family == ImageFamily::bitnami ? bitnami_settings_file(environment) : "";
}

// The text of the file, which is checked alone so that an error names it; empty without one.
ConfigResult<std::string> read_file(const ContainerFiles& files, const std::string& file) {
  if (file.empty()) return std::string();
  const auto text = files.read(file);
  if (!text) return invalid_config(text.error().message);
  const auto keys = parse_properties(*text);
  if (!keys) return invalid_config(fmt::format("{}: {}", file, keys.error().message));
  return *text;
}

void warn_of_unused(const std::vector<std::string>& unused, const std::string& file,
                    std::vector<std::string>& warnings) {
  if (unused.empty()) return;
  const std::string why = file.empty() ? "" : fmt::format(" with the settings file {}", file);
  warnings.push_back(fmt::format("Environment variables without effect{}: {}", why, join(unused, ", ")));
}

std::string describe(const FamilyChoice& choice) {
  const std::string why = choice.variable.empty() ? "" : fmt::format(" because {} is set", choice.variable);
  return fmt::format("{}{}", to_text(choice.family), why);
}

}  // namespace

ConfigResult<ContainerSettings> read_container_settings(const std::string& family, const Environment& environment,
                                                        const ContainerFiles& files,
                                                        const std::optional<std::string>& file,
                                                        const std::vector<std::string>& overrides) {
  const auto choice = choose_family(family, environment);
  if (!choice) return choice.error();
  const std::string mounted = mounted_file(choice->family, environment);
  const std::string used = file.value_or(!mounted.empty() && files.exists(mounted) ? mounted : "");
  const auto text = read_file(files, used);
  if (!text) return text.error();

  auto variables = choice->family == ImageFamily::bitnami ? read_bitnami_environment(environment, files, !used.empty())
                                                          : read_kafka_environment(environment, files);
  if (!variables) return variables.error();
  const bool has_no_settings = trim(*text + variables->lines.text()).empty();
  if (has_no_settings) variables->defaults.merge(single_node_defaults());
  const std::string whole = write_properties(variables->defaults) + *text + "\n" + variables->lines.text();
  auto given = read_settings_text(used.empty() ? "the environment" : used, whole, overrides);
  if (!given) return invalid_config(variables->lines.name_variables(given.error().message));
  warn_of_unused(variables->unused, used, given->warnings);
  ContainerSettings settings{std::move(*given),
                             std::move(variables->lines),
                             describe(*choice),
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
