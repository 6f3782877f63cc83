#include "server/cli/commands/print_settings.h"

#include <fmt/format.h>

#include "server/config/container/container_settings.h"
#include "server/config/files/properties_writer.h"
#include "server/config/keys/tiered_url.h"

namespace muir::server {
namespace {

int print_expanded(ConfigMap keys) {
  if (const auto expanded = expand_tiered_url(keys); !expanded) return fail(expanded.error().message);
  fmt::print("{}", write_properties(keys));
  return 0;
}

}  // namespace

int print_settings(const ConfigurationSource& source) {
  const auto settings = read_container_settings(source.env_config.value_or("auto"), process_environment(),
                                                process_files(), source.file, source.overrides);
  if (!settings) return fail(settings.error().message);
  print_warnings(settings->given.warnings);
  return print_expanded(settings->given.keys);
}

int print_tiered_keys(const std::string& url) { return print_expanded({{kTieredUrlKey, url}}); }

}  // namespace muir::server
