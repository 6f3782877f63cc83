#pragma once

#include "server/client/schemas/avro_schema.h"

namespace muir::server {

// Decodes one value in Avro's binary encoding, which must fill the payload.  Bytes become base64, decimals strings of
// digits, and dates and timestamps RFC 3339.
ClientResult<std::string> avro_to_json(const AvroType& type, ByteView payload);

}  // namespace muir::server
