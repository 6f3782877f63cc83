#pragma once

#include <string>
#include <vector>

#include "server/config/container/container_files.h"
#include "server/config/container/image_family.h"

// Where the images of Apache Kafka keep settings and data.  All functions block.
namespace muir::server {

// The start scripts write the complete settings to this file.
inline constexpr const char* kGeneratedSettings = "/etc/kafka/kafka.properties";

// Returns whether this process runs in Muir's image.  On any other machine, the files in /opt, /etc and /tmp may belong
// to another broker, so they are not searched.
bool is_in_image(const ContainerFiles& files);

// Returns the settings files that exist where an image of `family` reads one, the highest priority first.
std::vector<std::string> mounted_settings(ImageFamily family, const Environment& environment,
                                          const ContainerFiles& files);

// Returns the settings files that exist where the images have examples or generated files.
std::vector<std::string> fallback_settings(const ContainerFiles& files);

// Returns whether an image has `directory` as its default log directory.
bool is_image_log_directory(const std::string& directory);

// Returns the log directory of a node whose settings name none: that of any image if it has data, else one in a volume,
// else `preferred`.  Fails if several have data.
ConfigResult<std::string> choose_log_directory(const std::string& preferred, const ContainerFiles& files);

// Fails if none of `log_dirs` has data, but the log directory of an image has.
ConfigResult<> check_no_other_data(const std::vector<std::string>& log_dirs, const ContainerFiles& files);

}  // namespace muir::server
