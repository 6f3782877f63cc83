#include "server/config/machine/control_group.h"

#include <algorithm>
#include <fstream>

#include <fmt/format.h>

#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

void add_with_those_above(const std::string& mount, std::string group, std::vector<std::string>& directories) {
  for (;;) {
    directories.push_back(mount + group);
    const auto parent = group.rfind('/');
    if (parent == std::string::npos) return;
    group.erase(parent);
  }
}

// `0::/path` is version 2; `4:cpu,cpuacct:/path` is a hierarchy of version 1, mounted under all its names or the first.
void add_groups_of_line(const std::string& root, const std::string& line, std::string_view controller,
                        std::vector<std::string>& directories) {
  const auto first = line.find(':');
  const auto second = line.find(':', first + 1);
  if (first == std::string::npos || second == std::string::npos) return;
  const std::string controllers = line.substr(first + 1, second - first - 1);
  const std::string group = line.substr(second + 1);
  const std::string mounts = root + "/sys/fs/cgroup";
  if (controllers.empty()) return add_with_those_above(mounts, group, directories);
  const auto names = split_list(controllers);
  if (std::ranges::find(names, controller) == names.end()) return;
  add_with_those_above(mounts + "/" + std::string(controller), group, directories);
  if (names.size() > 1) add_with_those_above(mounts + "/" + controllers, group, directories);
}

}  // namespace

std::vector<std::string> control_groups(const std::string& root, std::string_view controller) {
  std::vector<std::string> directories;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) add_groups_of_line(root, line, controller, directories);
  return directories;
}

std::optional<std::int64_t> number_in(const std::string& path) {
  std::ifstream file(path);
  std::int64_t number = 0;
  if (file >> number) return number;
  return std::nullopt;
}

std::optional<std::int64_t> least_in_groups(const std::string& root, std::string_view controller,
                                            const std::string& file, const std::string& file_of_version_1) {
  std::optional<std::int64_t> least;
  for (const std::string& directory : control_groups(root, controller)) {
    for (const std::string& name : {file, file_of_version_1}) {
      const auto number = number_in(fmt::format("{}/{}", directory, name));
      if (number) least = std::min(*number, least.value_or(*number));
    }
  }
  return least;
}

}  // namespace muir::server
