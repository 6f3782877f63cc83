#pragma once

#include <string>
#include <string_view>

#include "server/config/files/config_error.h"

namespace muir::server {

// Returns the text of a `.properties` file from which parse_properties() and java.util.Properties read `config`: a line
// a key, in ASCII.
std::string write_properties(const ConfigMap& config);

// Returns a value as it stands in such a file.
std::string escape_property_value(std::string_view value);

}  // namespace muir::server
