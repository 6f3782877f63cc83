#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"

namespace muir::server {

// What the letters of server.properties mean that are not ASCII.  Kafka reads the file as ISO 8859-1, so that a file
// saved as UTF-8 has other letters for it.  The first release of Muir took the bytes as they are, which is UTF-8.

bool has_other_letters(std::string_view text);  // Than ASCII.

// Whether muir.properties.encoding asks for the reading of the first release.
bool wants_utf_8(const ConfigMap& keys);

// Keeps the log directories of the first release: where that release's reading names a formatted directory and Kafka's
// names none, `keys` gets the former, with a warning.  Fails if both are formatted: nobody but the operator knows which
// has the data.
ConfigResult<> choose_directories(ConfigMap& keys, const ConfigMap& as_utf_8,
                                  const std::function<bool(const std::string& directory)>& is_formatted,
                                  std::vector<std::string>& warnings);

// Adds a warning that names the keys whose value depends on the reading.
void warn_of_other_letters(const std::string& file, const ConfigMap& keys, const ConfigMap& as_utf_8,
                           std::vector<std::string>& warnings);

// A byte-order mark belongs to the first key for Kafka, which then does not know it.  Fails if that is a setting; a
// comment is removed.
ConfigResult<> check_byte_order_mark(ConfigMap& keys);

}  // namespace muir::server
