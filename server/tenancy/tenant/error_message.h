#pragma once

#include <string>
#include <string_view>

#include "server/tenancy/tenant/translation_state.h"

namespace muir::server {

// Returns an error message of a broker with the names, patterns, topic ids and node ids that the client knows,
// and without the paths, addresses, classes and topics of the operator.
std::string to_client_message(TranslationState& state, std::string_view message);

}  // namespace muir::server
