#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Encodes arbitrary text for HTTP requests, so that it cannot add a field or a header.
namespace muir::server {

using FormFields = std::vector<std::pair<std::string, std::string>>;

// Returns one name or value as application/x-www-form-urlencoded has it.
std::string form_escaped(std::string_view text);

// Returns the body of a form.
std::string form_encoded(const FormFields& fields);

// Returns the header of HTTP's basic authentication, with its CR LF.
std::string basic_authorization(std::string_view id, std::string_view secret);

}  // namespace muir::server
