#pragma once

#include "wire/codec/message.h"

namespace muir::server {

// Removes the tagged fields that no schema knows from a message, an object of the table's type.  A proxy calls this for
// the requests and responses of tenants: a newer broker can have names or addresses there, which nothing translates.
void drop_unknown_tags(const wire::MessageTable& table, void* message);

}  // namespace muir::server
