#include "server/config/container/image_family.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "server/config/container/image_places.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr ImageFamily kFamilies[] = {ImageFamily::apache, ImageFamily::confluent, ImageFamily::bitnami};

// What the names of variables begin with that no other image has.
constexpr std::string_view kOfBitnami[] = {
    "KAFKA_CFG_",         "KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "KAFKA_INTER_BROKER_USER",
    "KAFKA_TLS_",         "KAFKA_KRAFT_",       "KAFKA_ENABLE_KRAFT",     "ALLOW_PLAINTEXT_LISTENER",
    "KAFKA_CERTIFICATE_", "BITNAMI_",           "KAFKA_MOUNTED_",
};
constexpr std::string_view kOfBitnamiSecurity[] = {"KAFKA_CLIENT_PASSWORDS", "KAFKA_TLS_", "KAFKA_CERTIFICATE_"};
constexpr std::string_view kOfConfluent[] = {"CONFLUENT_", "KAFKA_CONFLUENT_"};

// The first variable whose name begins with one of `prefixes`, or "".
std::string find_prefixed(const Environment& environment, std::span<const std::string_view> prefixes) {
  const auto begins_with_one = [prefixes](const auto& variable) {
    return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return variable.first.starts_with(prefix); });
  };
  const auto at = std::ranges::find_if(environment, begins_with_one);
  return at == environment.end() ? "" : at->first;
}

// Returns a variable of bitnami/kafka without which the node would have no roles or listeners, or "".
std::string find_essential_of_bitnami(const Environment& environment) {
  for (const std::string name : {"PROCESS_ROLES", "CONTROLLER_LISTENER_NAMES", "LISTENERS"})
    if (environment.contains("KAFKA_CFG_" + name) && !environment.contains("KAFKA_" + name)) return "KAFKA_CFG_" + name;
  return {};
}

bool names_secure_listener(const Environment::value_type& variable) {
  if (!variable.first.ends_with("_LISTENERS") && !variable.first.ends_with("_PROTOCOL_MAP")) return false;
  const std::string value = to_upper(variable.second);
  return value.find("SSL") != std::string::npos || value.find("SASL") != std::string::npos;
}

ConfigResult<FamilyChoice> guess_family(const Environment& environment, const ContainerFiles& files) {
  if (const std::string variable = find_essential_of_bitnami(environment); !variable.empty())
    return FamilyChoice{ImageFamily::bitnami, variable};
  const std::string of_bitnami = find_variable_of_bitnami(environment);
  const bool has_variable = !of_bitnami.empty();
  const bool has_file = !mounted_settings(ImageFamily::bitnami, environment, files).empty();
  const bool suggests_apache =
      environment.contains("KAFKA_PROCESS_ROLES") || !mounted_settings(ImageFamily::apache, environment, files).empty();
  if (suggests_apache ? has_variable && has_file : has_variable || has_file)
    return FamilyChoice{ImageFamily::bitnami, of_bitnami};

  const std::string ignored = find_prefixed(environment, kOfBitnamiSecurity);
  if (!ignored.empty() && std::ranges::any_of(environment, names_secure_listener))
    return invalid_config(
        fmt::format("{} is a variable of bitnami/kafka, but the other settings are for apache/kafka: remove it, or use "
                    "KAFKA_CFG_PROCESS_ROLES in place of KAFKA_PROCESS_ROLES",
                    ignored));
  if (const std::string variable = find_prefixed(environment, kOfConfluent); !variable.empty())
    return FamilyChoice{ImageFamily::confluent, variable, has_variable};
  constexpr std::string_view kOfApache[] = {"KAFKA_NODE_ID", "KAFKA_PROCESS_ROLES"};
  return FamilyChoice{ImageFamily::apache, find_prefixed(environment, kOfApache), has_variable};
}

}  // namespace

std::string_view to_text(ImageFamily family) {
  constexpr std::string_view kNames[] = {"apache", "confluent", "bitnami"};
  return kNames[static_cast<std::size_t>(family)];
}

std::string find_variable_of_bitnami(const Environment& environment) { return find_prefixed(environment, kOfBitnami); }

ConfigResult<FamilyChoice> choose_family(std::string_view name, const Environment& environment,
                                         const ContainerFiles& files) {
  if (name == "auto") return guess_family(environment, files);
  const auto family = std::ranges::find(kFamilies, name, [](ImageFamily one) { return to_text(one); });
  if (family == std::end(kFamilies))
    return invalid_config(fmt::format("--env-config {} is not valid: use apache, confluent, bitnami or auto", name));
  return FamilyChoice{*family, {}};
}

}  // namespace muir::server
