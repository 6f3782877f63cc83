#pragma once

#include "server/schemas/proto_types.h"

namespace muir::server {

// The two forms in which registries exchange a Protobuf file: its text (proto2, proto3 or an edition), and a
// FileDescriptorProto.  The readers add its types, return its top level, and throw if it is malformed.
ProtoType& read_proto_text(std::string_view text, ProtoTypes& types);
ProtoType& read_proto_descriptor(std::string_view bytes, ProtoTypes& types);

// The rest needs resolved types.
std::string print_proto_text(const ProtoType& file, const ProtoTypes& types, bool normalizes);
std::string write_proto_descriptor(const ProtoType& file, const ProtoTypes& types);

// Returns the first rule of protoc that the file breaks, or an empty text.
std::string find_proto_flaw(const ProtoType& file, const ProtoTypes& types);

}  // namespace muir::server
