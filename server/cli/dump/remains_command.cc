#include "server/cli/dump/remains_command.h"

#include <algorithm>
#include <memory>

#include <fmt/chrono.h>

#include "server/cli/dump/log_dump.h"
#include "server/process/start/configuration_file.h"
#include "storage/disk/posix_disk.h"
#include "storage/log/files/meta_properties.h"
#include "storage/log/files/stray_directories.h"

namespace muir::server {
namespace {

struct RemainsArguments {
  std::string log_dir;
  std::optional<std::string> printed;
  std::optional<std::string> removed;
};

std::string last_part_of(std::string path) {
  while (path.ends_with('/')) path.pop_back();
  return path.substr(path.rfind('/') + 1);
}

int list_strays(const std::vector<storage::StrayDirectory>& strays) {
  constexpr const char* kRow = "{:<8} {:<20} {:>13} {:>13}  {}";
  print_dump_line(strays.empty() ? "No remains or stray directories."
                                 : fmt::format(kRow, "KIND", "KEPT AT", "FIRST OFFSET", "BYTES", "NAME"));
  for (const storage::StrayDirectory& stray : strays) {
    const auto first = stray.segments.empty() ? std::nullopt : storage::offset_of_file(stray.segments.front());
    const std::string time = stray.kept_at_ms ? fmt::format("{:%FT%TZ}", fmt::gmtime(*stray.kept_at_ms / 1000)) : "-";
    print_dump_line(fmt::format(kRow, stray.kept_at_ms ? "remains" : "stray", time,
                                first ? std::to_string(first->value) : "-", stray.size_bytes,
                                last_part_of(stray.found.path)));
  }
  return 0;
}

int print_stray(const storage::StrayDirectory& stray) {
  const DumpOptions options{.deep_iteration = true, .print_data_log = true};
  DumpFindings findings;
  int status = 0;
  for (const std::string& name : stray.segments) {
    const auto dumped = dump_segment({std::filesystem::path(stray.found.path) / name, options, findings});
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) return fail("cannot write to standard output");
    if (!dumped) status = fail(name + ": " + dumped.error().message);
  }
  return status;
}

int run_remains(const RemainsArguments& arguments) {
  if (arguments.printed && arguments.removed) return fail("--print and --remove exclude each other");
  storage::PosixDisk disk;
  const auto strays = storage::list_stray_directories(disk, arguments.log_dir);
  if (!strays) return fail(fmt::format("Cannot read {}: {}", arguments.log_dir, strays.error().message()));
  const auto properties = disk.status(fmt::format("{}/{}", arguments.log_dir, storage::kMetaPropertiesFile)).get();
  if (strays->empty() && properties && !*properties)
    return fail(arguments.log_dir + " is not a log directory: it has no meta.properties");
  const auto& name = arguments.printed ? arguments.printed : arguments.removed;
  if (!name) return list_strays(*strays);
  const auto stray =
      std::ranges::find(*strays, last_part_of(*name), [](const auto& one) { return last_part_of(one.found.path); });
  if (stray == strays->end())
    return fail(fmt::format("{} has no remains or stray directory {}", arguments.log_dir, *name));
  if (arguments.printed) return print_stray(*stray);
  const auto removed = storage::remove_partition_directory(disk, stray->found.path).run_inline();
  if (!removed) return fail(fmt::format("Cannot remove {}: {}", stray->found.path, removed.error().message()));
  print_dump_line("Removed " + stray->found.path);
  return 0;
}

}  // namespace

void add_remains_command(const Command& log) {
  const auto arguments = std::make_shared<RemainsArguments>();
  const Command remains = log.add_command("remains", "List records that replicas have given up, and stray directories");
  remains.add("DIR", arguments->log_dir, "A directory of log.dirs; its broker may run").required();
  remains.add("--print", arguments->printed, "Print the records of the entry with this name");
  remains.add("--remove", arguments->removed, "Remove the entry with this name for good");
  remains.set_example("muir log remains data");
  remains.set_action([arguments] { return run_remains(*arguments); });
}

}  // namespace muir::server
