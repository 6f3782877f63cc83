#include "server/config/container/image_family.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

namespace muir::server {
namespace {

constexpr ImageFamily kFamilies[] = {ImageFamily::apache, ImageFamily::confluent, ImageFamily::bitnami};

// What the names of variables begin with that no other image has.
constexpr std::string_view kOfBitnami[] = {
    "KAFKA_CFG_",         "KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "KAFKA_INTER_BROKER_USER",
    "KAFKA_TLS_",         "KAFKA_KRAFT_",       "KAFKA_ENABLE_KRAFT",     "ALLOW_PLAINTEXT_LISTENER",
    "KAFKA_CERTIFICATE_", "BITNAMI_",           "KAFKA_MOUNTED_",
};
constexpr std::string_view kOfConfluent[] = {"CONFLUENT_", "KAFKA_CONFLUENT_"};

// The first variable whose name begins with one of `prefixes`, or "".
std::string find_prefixed(const Environment& environment, std::span<const std::string_view> prefixes) {
  const auto begins_with_one = [prefixes](const auto& variable) {
    return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return variable.first.starts_with(prefix); });
  };
  const auto at = std::ranges::find_if(environment, begins_with_one);
  return at == environment.end() ? "" : at->first;
}

FamilyChoice guess_family(const Environment& environment) {
  if (const std::string variable = find_prefixed(environment, kOfBitnami); !variable.empty())
    return {ImageFamily::bitnami, variable};
  if (const std::string variable = find_prefixed(environment, kOfConfluent); !variable.empty())
    return {ImageFamily::confluent, variable};
  constexpr std::string_view kOfAll[] = {"KAFKA_"};
  return {ImageFamily::apache, find_prefixed(environment, kOfAll)};
}

}  // namespace

std::string_view to_text(ImageFamily family) {
  constexpr std::string_view kNames[] = {"apache", "confluent", "bitnami"};
  return kNames[static_cast<std::size_t>(family)];
}

ConfigResult<FamilyChoice> choose_family(std::string_view name, const Environment& environment) {
  if (name == "auto") return guess_family(environment);
  const auto family = std::ranges::find(kFamilies, name, [](ImageFamily one) { return to_text(one); });
  if (family == std::end(kFamilies))
    return invalid_config(fmt::format("--env-config {} is not valid: use apache, confluent, bitnami or auto", name));
  return FamilyChoice{*family, {}};
}

}  // namespace muir::server
