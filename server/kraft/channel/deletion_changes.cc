#include "server/kraft/channel/deletion_changes.h"

#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server {

Task<LinkResult<DeletionOutcome>> change_deletions(ControllerChannel& controller, DeletionChange change) {
  KeptTexts texts;
  const auto request = make_link_request(deletion_call(kDeletionChangeVerb, change), texts);
  wire::IncrementalAlterConfigsResponse response;
  const auto sent = co_await controller.send(ControllerMessages(request, response));
  if (!sent) co_return LinkError{"The controller has not responded: " + sent.error().message()};
  const LinkReply reply = read_link_response(response);
  if (reply) co_return from_link_json<DeletionOutcome>(*reply);
  if (reply.error().is_unsupported) co_return LinkError{"This needs this release of Muir on the controllers.", true};
  co_return reply.error();
}

}  // namespace muir::server
