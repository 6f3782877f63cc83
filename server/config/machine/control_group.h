#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muir::server {

// The control groups (cgroup version 1 or 2) that limit a process, as the files below `root` say ("": of this process).

// The directories of the group that `controller` ("cpu", "memory", "pids") puts this process in, and of the groups
// above it, which limit it too: the innermost first.  A directory need not exist: a container sees its own group as the
// root. With version 2 the same directories serve every controller.
std::vector<std::string> control_groups(const std::string& root, std::string_view controller);

// The first word of a file, where that is a number.  "max" is none: no limit.
std::optional<std::int64_t> number_in(const std::string& path);

// The least number in the files of these names, of version 2 and 1, in all control_groups(); nothing if there is none.
std::optional<std::int64_t> least_in_groups(const std::string& root, std::string_view controller,
                                            const std::string& file, const std::string& file_of_version_1);

}  // namespace muir::server
