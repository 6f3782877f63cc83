#pragma once

#include "server/schemas/proto_types.h"

namespace muir::server {

// These convert options between the text format and the encoding in a descriptor.  They need resolved types, and throw.

// Turns the encoded options of `owner` and of its fields into text.  It drops those that have no known definition.
void decode_proto_options(ProtoType& owner, const ProtoTypes& types);

// Encodes an option of `owner`, or of one of its fields.
std::string encode_proto_option(const ProtoOption& option, const ProtoType& owner, bool is_of_field,
                                const ProtoTypes& types);

// Throws unless `text` is a constant of the field's type.
void check_proto_constant(const ProtoField& member, std::string_view text, const ProtoTypes& types);

// Gives `(rule).min = 1` and `(rule) = {min: 1}` the same form.
std::vector<ProtoOption> normalized_proto_options(const std::vector<ProtoOption>& options, const ProtoType& owner,
                                                  bool is_of_field, const ProtoTypes& types);

}  // namespace muir::server
