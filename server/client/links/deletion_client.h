#pragma once

#include "server/client/links/link_client.h"
#include "server/metadata/links/deletion_calls.h"

namespace muir::server::operations {

// Makes one of the calls `deleted`, `undelete`, `purge`, `protected`, `protect` and `unprotect`.  Blocks.
inline JsonResult ask_about_deletions(ClusterConnection& cluster, std::string_view verb, const DeletionQuery& query) {
  return LinkClient(cluster,
                    "This needs this release of Muir on all brokers and controllers, and is not available to the "
                    "tenants of a proxy.")
      .call(deletion_call(verb, query));
}

}  // namespace muir::server::operations
