#include "server/handlers/old_versions/old_exchange.h"

#include <system_error>
#include <utility>

#include "server/request/large_request.h"
#include "server/request/tenancy.h"
#include "server/tenancy/quota/client_throttle.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"
#include "wire/schema/registry.h"

namespace muir::server {

Task<Result<>> OldExchange::decode(ByteView body, void* request) {
  wire::Reader reader(body, ctx.decoded_bytes_max());
  Result<> decoded = ok();
  const std::function<void()> work = [&] { decoded = codec.decode(*wire::find_request(ctx.api_key), reader, request); };
  co_await run_in_background_if_large(ctx, work);
  ctx.decoded(reader.memory_taken());
  co_return decoded;
}

Task<Result<PendingResponse>> OldExchange::begin_current(const void* request) {
  Result<> encoded = ok();
  const std::size_t charged = request_.size();
  request_.clear();
  const std::function<void()> work = [&] {
    encoded = wire::encode(*wire::find_request(ctx.api_key), request_, ctx.api_version, request);
  };
  co_await run_in_background_if_large(ctx, work);
  if (!encoded) co_return encoded.error();
  if (request_.size() > charged) ctx.decoded(request_.size() - charged);
  CpuAccount::enter(payer_of(ctx.session().throttle));  // A wait loses the account.
  const Api& api = *apis_of(ctx.services(), ctx.session()).find(static_cast<std::int16_t>(ctx.api_key));
  co_return co_await api.begin(ctx, request_.bytes());
}

Task<Result<>> OldExchange::read_current(EncodedResponse current, void* response) {
  const ByteView bytes = current.writer.bytes();
  response_.clear();
  response_.reserve(current.writer.size());
  const auto header = ctx.begin_response();
  if (!header) co_return header.error();
  std::size_t copied = header->writer.size();
  for (const wire::Writer::External& external : current.writer.externals()) {
    const ByteView before = bytes.subspan(copied, external.position - copied);
    response_.insert(response_.end(), before.begin(), before.end());
    copied = external.position;
    response_.resize(response_.size() + external.size);
    const storage::FileSlice& slice = current.slices[external.token];
    const auto read = co_await slice.file->read(slice.position, MutableByteView(response_).last(external.size));
    if (!read) co_return read.error();
    if (*read < external.size) co_return std::make_error_code(std::errc::io_error);  // The log was truncated.
  }
  response_.insert(response_.end(), bytes.subspan(copied).begin(), bytes.end());
  ctx.has_large_response |= response_.size() > kSmallBodyBytesMax;
  Result<> decoded = ok();
  const std::function<void()> work = [&] {
    wire::Reader reader(response_);
    decoded = wire::decode(*wire::find_response(ctx.api_key), reader, ctx.api_version, response);
  };
  co_await run_in_background_if_large(ctx, work);
  co_return decoded;
}

Task<Result<>> OldExchange::call_current(const void* request, void* response) {
  auto begun = co_await begin_current(request);
  if (!begun) co_return begun.error();
  PendingResponse finish = std::move(*begun);
  auto current = co_await finish;
  if (!current) co_return current.error();
  co_return co_await read_current(std::move(*current), response);
}

Task<Result<EncodedResponse>> OldExchange::encode(const void* response) {
  ctx.api_version = version;
  auto result = ctx.begin_response();
  if (!result) co_return result;
  Result<> encoded = ok();
  const std::function<void()> work = [&] {
    encoded = codec.encode(*wire::find_response(ctx.api_key), result->writer, response);
  };
  co_await run_in_background_if_large(ctx, work);
  if (!encoded) co_return encoded.error();
  co_return result;
}

std::string OldExchange::stored_topic(std::string_view name) const {
  const Tenant* const tenant = ctx.session().tenant;
  return std::string(tenant == nullptr ? "" : tenant->prefix()).append(name);
}

}  // namespace muir::server
