#include "server/cli/records/transfer_options.h"

#include <algorithm>
#include <limits>

#include "server/cli/command_line/printable_text.h"
#include "server/config/files/config_text.h"

namespace muir::server {

void TransferOptions::add_to(const Command& command) {
  command.add("-c,--count", count, "Stop after this many records");
  const Command common = command.add_group("Connection", 0, 0);
  cluster.add_to(common);
  common.add("--timeout-ms", cluster.timeout_ms, "Give up on a partition that fails for this long; default: 120000");
  common.add("-m,--connect-seconds", connect_seconds, "Maximum wait for a connection and each step of its setup")
      .show_default();
  common.add_flag("-E,--keep-going", continues_after_errors,
                  "Retry without a limit, and skip records that do not fit -s");
  common.add_flag("-q,--quiet", is_quiet, "Do not print the reasons of retries");
  common.add_flag("-v,--verbose", is_verbose, "Name the cluster on the standard error");
}

ClientResult<ClusterTarget> TransferOptions::resolve() const {
  if (!(connect_seconds >= 0.001 && connect_seconds <= 86'400)) return client_error("-m needs 0.001 to 86400 seconds");
  const std::chrono::milliseconds limit(static_cast<std::int64_t>(connect_seconds * 1000));
  auto target = ClusterTarget::resolve(cluster, {.setup_timeout = limit, .login_timeout = limit});
  if (target && is_verbose)
    if (const auto printed = target->print_identity(); !printed) return printed.error();
  return target;
}

std::vector<std::string> TransferOptions::topic_names() const {
  std::vector<std::string> names;
  for (const std::string& text : topics)
    for (const std::string& name : text.starts_with('^') ? std::vector<std::string>{text} : split_list(text))
      if (std::ranges::count(names, name) == 0) names.push_back(name);
  return names;
}

std::uint64_t TransferOptions::count_max() const {
  return count > 0 ? count : std::numeric_limits<std::uint64_t>::max();
}

std::chrono::milliseconds TransferOptions::retry_timeout(std::optional<std::chrono::milliseconds> configured) const {
  using std::chrono::milliseconds;
  if (cluster.timeout_ms) return milliseconds(*cluster.timeout_ms);
  return configured.value_or(continues_after_errors ? milliseconds::max() : milliseconds(120'000));
}

TopicClient::ProblemListener TransferOptions::retry_printer(const char* source) const {
  return [source, is_silent = is_quiet](const std::string& problem) {
    if (!is_silent) print_notice(source, problem + "; retrying");
  };
}

int reject_missing_topic() {
  constexpr int kMissingOption = 106;
  fmt::print(stderr, "--topic is required\nRun with --help for more information.\n");
  return kMissingOption;
}

}  // namespace muir::server
