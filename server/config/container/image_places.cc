#include "server/config/container/image_places.h"

#include <algorithm>
#include <filesystem>
#include <sstream>

#include <fmt/format.h>

#include "server/config/container/bitnami_environment.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

// The image's own volume at /var/lib/kafka/data hides that part of a volume at /var/lib/kafka.
constexpr const char* kBesideOwnVolume = "/var/lib/kafka/kafka-logs";
constexpr const char* kLogDirectories[] = {"/var/lib/kafka/data", "/bitnami/kafka/data", "/tmp/kafka-logs",
                                           "/tmp/kraft-combined-logs", kBesideOwnVolume};

std::vector<std::string> existing_files(std::vector<std::string> paths, const ContainerFiles& files) {
  std::erase_if(paths, [&files](const std::string& path) { return !files.exists(path); });
  return paths;
}

bool has_node_data(const std::string& directory, const ContainerFiles& files) {
  return files.exists(directory + "/meta.properties") || files.exists(directory + "/__cluster_metadata-0");
}

std::vector<std::string> directories_with_data(const ContainerFiles& files) {
  if (!is_in_image(files)) return {};
  std::vector<std::string> found;
  for (const char* directory : kLogDirectories)
    if (has_node_data(directory, files)) found.emplace_back(directory);
  return found;
}

// The kinds of storage for a directory, from the shortest lifetime to the longest.
enum class Backing : std::uint8_t { container, anonymous_volume, volume };

// An engine creates such a volume for the Dockerfile's VOLUME if the user mounts nothing there.
bool is_anonymous_volume(const std::filesystem::path& source) {
  constexpr std::size_t kIdLength = 64;
  // Docker and Podman mount ID/_data, containerd and CRI-O mount ID.
  return (source.filename() == "_data" ? source.parent_path() : source).filename().string().size() == kIdLength;
}

// `mounts` has the format of /proc/self/mountinfo.
Backing backing_of(const std::string& directory, const std::string& mounts) {
  Backing backing = Backing::container;
  std::istringstream lines(mounts);
  for (std::string line; std::getline(lines, line);) {
    std::string skipped, source, target;
    std::istringstream(line) >> skipped >> skipped >> skipped >> source >> target;
    // Other mounts at these two places may be temporary, shared, or of another user.
    const bool needs_named_volume = target == "/tmp" || directory == kBesideOwnVolume;
    if (needs_named_volume && (!source.ends_with("/_data") || is_anonymous_volume(source))) continue;
    if ((directory + "/").starts_with(target + "/"))
      backing = is_anonymous_volume(source) ? Backing::anonymous_volume : Backing::volume;
  }
  return backing;
}

}  // namespace

bool is_in_image(const ContainerFiles& files) { return files.exists("/usr/local/bin/muir-entrypoint"); }

std::vector<std::string> mounted_settings(ImageFamily family, const Environment& environment,
                                          const ContainerFiles& files) {
  std::vector<std::string> paths = {"/mnt/shared/config/server.properties", "/etc/kafka/docker/server.properties",
                                    "/opt/kafka/config/server.properties"};
  if (family == ImageFamily::bitnami)
    paths = {bitnami_settings_file(environment), "/opt/bitnami/kafka/config/server.properties"};
  if (!is_in_image(files)) paths.resize(1);
  return existing_files(std::move(paths), files);
}

std::vector<std::string> fallback_settings(const ContainerFiles& files) {
  if (!is_in_image(files)) return {};
  return existing_files({"/etc/kafka/kraft/server.properties", "/etc/kafka/server.properties",
                         "/opt/kafka/config/kraft/server.properties", "/bitnami/kafka/config/kraft/server.properties",
                         "/opt/bitnami/kafka/config/kraft/server.properties", kGeneratedSettings},
                        files);
}

bool is_image_log_directory(const std::string& directory) {
  return std::ranges::find(kLogDirectories, directory) != std::end(kLogDirectories);
}

ConfigResult<std::string> choose_log_directory(const std::string& preferred, const ContainerFiles& files) {
  if (!is_in_image(files)) return preferred;
  auto used = directories_with_data(files);
  const auto identity = files.read(preferred + "/meta.properties");
  std::erase_if(used, [&](const std::string& directory) {  // One volume may be mounted at several places.
    const auto other = files.read(directory + "/meta.properties");
    return directory != preferred && identity && other && *identity == *other;
  });
  if (used.size() > 1)
    return invalid_config(fmt::format(
        "There is data in {}: set log.dirs (KAFKA_LOG_DIRS) to the directory of this node", join(used, " and in ")));
  if (!used.empty()) return used.front();
  std::string best = preferred;
  const auto mounts = files.read("/proc/self/mountinfo");
  for (const char* directory : kLogDirectories)
    if (mounts && backing_of(directory, *mounts) > backing_of(best, *mounts)) best = directory;
  return best;
}

ConfigResult<> check_no_other_data(const std::vector<std::string>& log_dirs, const ContainerFiles& files) {
  const auto used = directories_with_data(files);
  if (used.empty() || std::ranges::any_of(log_dirs, [&files](const auto& one) { return has_node_data(one, files); }))
    return {};
  return invalid_config(
      fmt::format("The settings name the new log directory {}, but there is data in {}: set log.dirs to that "
                  "directory, or unmount it",
                  join(log_dirs, ","), join(used, " and in ")));
}

}  // namespace muir::server
