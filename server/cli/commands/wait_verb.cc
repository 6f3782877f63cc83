#include <memory>

#include <fmt/format.h>
#include <unistd.h>

#include "server/cli/commands/terminal.h"
#include "server/cli/commands/upkeep_verbs.h"
#include "server/cli/commands/verbs.h"
#include "server/client/admin/settled_cluster.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

struct WaitOptions {
  std::int32_t seconds_max = 600;
  bool elects_leaders = false;
  std::string ignored;
};

// A terminal gets a line that changes; a file gets a line for each reason.
void print_obstacle(std::string_view text) {
  if (::isatty(STDERR_FILENO) == 0) fmt::print(stderr, "muir: Waiting: {}\n", escape_controls(text));
}

operations::JsonResult wait_for(operations::ClusterConnection& cluster, const WaitOptions& options) {
  if (options.seconds_max < 1) return operations::invalid_argument("--max-seconds must be at least 1.");
  return operations::wait_until_settled(cluster, {.wait_max = std::chrono::seconds(options.seconds_max),
                                                  .elects_leaders = options.elects_leaders,
                                                  .on_obstacle = print_obstacle,
                                                  .ignored_troubles = split_list(options.ignored)});
}

void show_wait(const boost::json::value& result, Report& report) {
  report.add_sentence(result.at("is_healthy").as_bool()
                          ? "All replicas and controllers are in sync."
                          : fmt::format("The time is up; {}.", cell_text(result.at("obstacle"))));
}

}  // namespace

void add_wait_verb(Verbs& verbs, const Command& cluster) {
  const auto options = std::make_shared<WaitOptions>();
  const auto run = [options](operations::ClusterConnection& connection) { return wait_for(connection, *options); };
  const Command command =
      verbs.add(cluster, {"wait", "Wait until all replicas and controllers are in sync; exit with 4 if time runs out",
                          "muir cluster wait --elect-leaders", run, show_wait});
  command.add("--max-seconds", options->seconds_max, "How long to wait").show_default();
  command.add("--ignore", options->ignored, "Kinds of troubles not to wait for, separated by commas");
  command.add_flag("--elect-leaders", options->elects_leaders, "Then give each partition to its preferred leader");
}

}  // namespace muir::server
