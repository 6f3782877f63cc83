#include "server/request/tenant_changes.h"

#include <algorithm>

#include "server/request/api_permissions.h"
#include "server/request/large_request.h"
#include "wire/codec/reader.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

// This request has two arrays.  One that is too large to be decoded on a shard counts only by its size.
std::int64_t credentials_in(std::int16_t version, ByteView body) {
  if (body.size() > kSmallBodyBytesMax) return 0;
  wire::Reader reader(body);
  wire::AlterUserScramCredentialsRequest request;
  if (!wire::decode(reader, version, request)) return 0;
  return std::ssize(request.deletions) + std::ssize(request.upsertions);
}

// Every version of the other requests begins with the array of its entries.
std::int64_t entries_in(wire::ApiKey api, std::int16_t version, ByteView body) {
  if (api == wire::ApiKey::ALTER_USER_SCRAM_CREDENTIALS) return credentials_in(version, body);
  constexpr std::int16_t kFlexibleHeader = 2;
  const auto header_version = wire::request_header_version(api, version);
  const bool is_flexible = header_version && *header_version == kFlexibleHeader;
  return wire::Reader(body).read_count(is_flexible, 1, 1);
}

}  // namespace

ChangeCost ChangeCost::of(wire::ApiKey api, std::int16_t version, ByteView body) {
  ChangeCost cost;
  cost.entries = std::clamp<std::int64_t>(entries_in(api, version, body), 1, kEntriesMax);
  cost.mutations = api_row(api).effect == RequestEffect::topic_mutation ? cost.entries : 0;
  cost.changes = std::max<std::int64_t>(cost.entries, std::ssize(body) / kBytesPerChange) - cost.mutations;
  return cost;
}

}  // namespace muir::server
