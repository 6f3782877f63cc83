#pragma once

#include <optional>
#include <string>

#include "wire/base/bytes.h"
#include "wire/codec/visit_entities.h"

namespace muir::server {

// Visits the topic names in the subscription or the assignment of a member of a classic consumer group, and returns the
// new bytes.  The version, the user data and bytes of later versions stay as they are.  Returns nothing if no name has
// changed, or if `bytes` are neither, so that no broker finds a name in them.
std::optional<std::string> translate_member_metadata(wire::EntityKind kind, ByteView bytes,
                                                     wire::EntityVisitor& visitor);

}  // namespace muir::server
