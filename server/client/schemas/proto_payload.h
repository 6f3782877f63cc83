#pragma once

#include "server/client/schemas/proto_types.h"

namespace muir::server {

// Decodes the indexes that select a message of `file`, and then that message.  The result follows Protobuf's JSON
// mapping, with the field names of the file and with the zero values of proto3.  Any, Duration and FieldMask are
// ordinary messages, and an unknown field has its number as its name.
ClientResult<std::string> proto_to_json(const ProtoType& file, ByteView payload);

}  // namespace muir::server
