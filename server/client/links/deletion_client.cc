#include "server/client/links/deletion_client.h"

namespace muir::server::operations {

JsonResult ask_about_deletions(ClusterConnection& cluster, std::string_view verb, const DeletionQuery& query) {
  JsonResult result = LinkClient(cluster).call(deletion_call(verb, query));
  if (result) return result;
  const std::string& message = result.error().message;
  if (message.find("does not support links") == std::string::npos && message.find("about a link") == std::string::npos)
    return result;
  return refused(wire::ErrorCode::UNSUPPORTED_VERSION, "",
                 "This needs this release of Muir on all brokers and controllers.");
}

}  // namespace muir::server::operations
