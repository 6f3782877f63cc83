#include "server/broker/links/import/import_server.h"

#include <utility>

#include <fmt/format.h>

#include "server/broker/links/import/partition_import.h"
#include "server/coordinator/host/concurrently.h"
#include "server/request/services.h"

namespace muir::server {
namespace {

bool is_import_verb_of(LinkPhase phase, std::string_view verb) {
  if (verb == kImportDescribe) return phase != LinkPhase::none;
  if (verb == kImportWipe) return phase == LinkPhase::reversing;
  if (verb == kImportFinish) return phase == LinkPhase::promoted;
  return phase == LinkPhase::promoting && (verb == kImportWrite || verb == kImportReset || verb == kImportMark);
}

Task<void> serve_import_part(const ServedImport& served, ImportPart& part, ImportReply& reply, std::string& failure) {
  const MetadataImagePtr image = served.broker.groups.newest_image();
  const TopicImage* const topic = image->topics.find(part.topic_id);
  if (topic == nullptr) co_return;  // It was deleted.
  PartitionImport work(served, topic->name.name, part, reply);
  const auto there = [&work] { return work.run(); };
  const PartitionKey key{part.topic_id, PartitionId{part.partition}};
  const wire::ErrorCode error = co_await call(served.broker.replicas.home_of(key), there);
  if (error == wire::ErrorCode::NONE) co_return;
  failure =
      fmt::format("The step {} has failed in {}-{}: {}.", served.verb, topic->name.name, part.partition, name(error));
  if (error == wire::ErrorCode::UNKNOWN_SERVER_ERROR) failure += " Its max.message.bytes may be too small.";
}

}  // namespace

Task<LinkReply> ImportServer::serve(LinkCall call) {
  auto request = from_link_json<ImportCall>(call.body);
  if (!request) co_return request.error();
  LinkRecord link = find_link(*context_.image(), call.link);
  if (link.phase_version != request->phase_version || !is_import_verb_of(link.phase, call.verb))
    co_return LinkError{"The link is not in the step that the call belongs to."};
  LinkResult<LinkNames> names;
  if (call.verb == kImportWipe) names = LinkNames::of(context_, link);
  if (!names) co_return names.error();
  if (call.verb == kImportWipe) names->exclude_own_tenants(context_, link);
  if (carries_tenants(link)) link.prefix = request->prefix;
  const ServedImport served{context_.broker(), context_.services().tenants, link, *names, call.verb, *request,
                            is_stopped_};
  std::vector<ImportReply> replies(request->parts.size());
  std::string failure;
  const auto serve_part = [&](ImportPart& part) {
    return serve_import_part(served, part, replies[static_cast<std::size_t>(&part - request->parts.data())], failure);
  };
  co_await visit_concurrently(request->parts, serve_part);
  if (!failure.empty()) co_return LinkError{std::move(failure)};
  co_return to_link_json(replies);
}

}  // namespace muir::server
