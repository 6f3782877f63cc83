#pragma once

#include <cstdint>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/codec/writer.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// A request for an upstream broker.  Its bytes are views, so that records are not copied.
struct OutgoingRequest {
  wire::ApiKey api{};
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  bool has_response = true;
  std::vector<ByteView> pieces;  // The frame without its size.

  // Appends the bytes of `writer` after the first `skipped`, and between them `records`, by the tokens of its
  // externals.
  void append(const wire::Writer& writer, std::size_t skipped = 0, const std::vector<ByteView>& records = {}) {
    std::size_t from = skipped;
    for (const wire::Writer::External& external : writer.externals()) {
      pieces.push_back(writer.bytes().subspan(from, external.position - from));
      pieces.push_back(records[external.token]);
      from = external.position;
    }
    pieces.push_back(writer.bytes().subspan(from));
  }
};

}  // namespace muir::server
