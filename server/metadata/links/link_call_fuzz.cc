#include <cstddef>
#include <cstdint>

#include "server/metadata/calls/link_call.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/links/deletion_calls.h"
#include "server/metadata/links/link_change.h"
#include "server/metadata/links/link_configs.h"
#include "server/metadata/links/link_messages.h"
#include "server/metadata/state/protections.h"

namespace muir::server {
namespace {

template <class Body>
void read_twice(const boost::json::value& json) {
  const auto first = from_link_json<Body>(json);
  if (first) CHECK(from_link_json<Body>(to_link_json(*first)));
}

void read_as_body(ByteView bytes) {
  KeptTexts texts;
  auto request = make_link_request({"east", "poll", {}}, texts);
  wire::UnknownTags& fields = request.resources.front().unknown_tagged_fields;
  const std::uint32_t tag = fields.tags().front().tag;
  fields = {};
  fields.add(tag, bytes);
  const auto call = read_link_request(request);
  if (!call) return;
  read_twice<LinkChange>(call->body);
  read_twice<ProxyPoll>(call->body);
  read_twice<LinkStatus>(call->body);
  read_twice<DeletionChange>(call->body);
  read_twice<KeptJoin>(call->body);
  read_twice<KeptReadQuery>(call->body);
  read_twice<KeptReadResult>(call->body);
  if (const auto query = from_link_json<DeletionQuery>(call->body)) matches_wildcards(query->topic, query->new_name);
  if (const auto link = from_link_json<LinkRecord>(call->body))
    CHECK(to_link_json(link_of_configs(link->name, to_configs(*link))) == to_link_json(*link));
  if (const auto configs = from_link_json<ConfigMap>(call->body)) link_of_configs("east", *configs);
}

}  // namespace
}  // namespace muir::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  muir::server::read_as_body({reinterpret_cast<const std::byte*>(data), size});
  return 0;
}
