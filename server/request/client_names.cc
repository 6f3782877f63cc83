#include "server/request/client_names.h"

#include "server/request/large_request.h"

namespace muir::server {

Task<void> to_client_names(RequestContext& ctx, Translation& names, const wire::MessageTable& table, void* response) {
  return run_in_background_if_large(ctx, [&names, &table, response] { names.to_client(table, response); });
}

}  // namespace muir::server
