#include "server/cli/commands/print_settings.h"

#include <fmt/format.h>

#include "server/config/container/container_settings.h"
#include "server/config/properties_writer.h"

namespace muir::server {

int print_settings(const ConfigurationSource& source) {
  const auto settings = read_container_settings(source.env_config.value_or("auto"), process_environment(),
                                                process_files(), source.file, source.overrides);
  if (!settings) return fail(settings.error().message);
  print_warnings(settings->given.warnings);
  fmt::print("{}", write_properties(settings->given.keys));
  return 0;
}

}  // namespace muir::server
