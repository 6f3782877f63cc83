#include <chrono>
#include <memory>
#include <thread>

#include <fmt/format.h>
#include <unistd.h>

#include "server/cli/commands/upkeep_verbs.h"
#include "server/cli/commands/verbs.h"
#include "server/client/doctor/replica_comparison.h"

namespace muir::server {
namespace {

struct VerifyOptions {
  std::vector<std::string> topics;
  std::int64_t bytes_per_second = 50 << 20;
};

// A terminal gets a line that changes, and a file gets one every few seconds.
operations::JsonResult verify_replicas(operations::ClusterConnection& cluster, const VerifyOptions& options) {
  using std::chrono::steady_clock;
  static constexpr std::chrono::seconds kLineInterval{5};
  if (options.bytes_per_second < 1024) return operations::invalid_argument("--throttle must be at least 1024.");
  const auto began = steady_clock::now();
  auto next_line = began + kLineInterval;
  return doctor::compare_replicas(cluster, options.topics, [&](const doctor::ComparisonProgress& progress) {
    const std::string text =
        fmt::format("Compared {} of {} partitions, {}", progress.done, progress.partitions, bytes_text(progress.bytes));
    cluster.report_progress(text);
    if (steady_clock::now() >= next_line && ::isatty(STDERR_FILENO) == 0) {
      fmt::print(stderr, "muir: {}\n", text);
      next_line = steady_clock::now() + kLineInterval;
    }
    std::this_thread::sleep_until(began +
                                  std::chrono::milliseconds(progress.bytes / (options.bytes_per_second / 1000)));
  });
}

void show_verification(const boost::json::value& result, Report& report) {
  if (result.at("partitions") == 0)
    return report.add_sentence("Nothing was compared: there is no topic that this user may describe.");
  const std::size_t problems = result.at("problems").as_array().size();
  if (problems > 0)
    report.add_table(result.at("problems"), {{"TOPIC", "topic"}, {"PARTITION", "partition"}, {"PROBLEM", "problem"}});
  report.add_sentence(
      fmt::format("Read {} of {} partitions. {}", bytes_text(result.at("bytes")), cell_text(result.at("partitions")),
                  problems == 0 ? "Their replicas are equal." : "See docs/operate/recovery.md for the remedies."));
}

}  // namespace

void add_verify_verb(Verbs& verbs, const Command& cluster) {
  const auto options = std::make_shared<VerifyOptions>();
  const Command command = verbs.add(
      cluster, {"verify", "Read all replicas, and compare their records", "muir cluster verify orders",
                [options](operations::ClusterConnection& connection) { return verify_replicas(connection, *options); },
                show_verification});
  command.add("TOPIC", options->topics, "The topics to compare; default: all");
  command.add("--throttle", options->bytes_per_second, "Bytes a second that it reads").show_default();
}

}  // namespace muir::server
