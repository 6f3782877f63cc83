#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/request/api_table.h"
#include "wire/codec/version_codec.h"

namespace muir::server {

// One request in a removed version.  Its context has a current version until encode().  All messages have the
// types of the request's API.  Owner: the context, which keeps it alive.
class OldExchange {
 public:
  OldExchange(RequestContext& context, std::int16_t old_version) : ctx(context), version(old_version) {}

  // The request refers to `body`.
  Task<Result<>> decode(ByteView body, void* request);

  // Calls the ordinary handler.  The result of an earlier call must have been awaited.
  Task<Result<PendingResponse>> begin_current(const void* request);

  // Decodes the handler's response, with the records of its file slices.  It is valid until the next call.
  Task<Result<>> read_current(EncodedResponse current, void* response);

  // begin_current(), the wait for its result, and read_current().
  Task<Result<>> call_current(const void* request, void* response);

  Task<Result<EncodedResponse>> encode(const void* response);

  std::string stored_topic(std::string_view name) const;

  RequestContext& ctx;
  const std::int16_t version;
  wire::VersionCodec codec{version};

 private:
  wire::Writer request_;
  OwnedBytes response_;
};

// The APIs that need more than the codec.  Each is like Api::begin.
Task<Result<PendingResponse>> begin_old_produce(OldExchange& exchange, ByteView body);
PendingResponse serve_old_fetch(OldExchange& exchange, ByteView body);
PendingResponse serve_old_list_offsets(OldExchange& exchange, ByteView body);

}  // namespace muir::server
