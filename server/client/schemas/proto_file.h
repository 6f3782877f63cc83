#pragma once

#include <string_view>

#include "server/client/schemas/proto_types.h"

// Reads the two forms in which registries keep a Protobuf file.  Both functions add its types and return its top level.
// They read only what decoding needs, and do not validate the rest: the registry has done that.
namespace muir::server {

// Reads the text of a .proto file: proto2, proto3 or an edition.
ClientResult<const ProtoType*> read_proto_text(std::string_view text, ProtoTypes& types);

// Reads a serialized FileDescriptorProto.
ClientResult<const ProtoType*> read_proto_descriptor(std::string_view bytes, ProtoTypes& types);

}  // namespace muir::server
