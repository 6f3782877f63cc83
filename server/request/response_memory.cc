#include "server/request/response_memory.h"

#include <memory>

#include "server/request/response_shares.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/base/process_singleton.h"

namespace muir::server {
namespace {

constexpr std::size_t kResponseToRequestLimit = 4;

ResponseShares& shares_of_process() { return process_singleton<ResponseShares>(); }

// The name of a tenant has no colon, and that of a principal has one.
std::string owner_of(const Session& session) {
  return session.tenant != nullptr ? session.tenant->name() : session.principal.to_string();
}

}  // namespace

std::size_t ResponseMemory::bytes_max(const RequestContext& ctx) {
  constexpr std::size_t kUnlimited = std::size_t{1} << 56;
  return kResponseToRequestLimit * std::min(ctx.decoded_bytes_max(), kUnlimited);
}

ResponseMemory& ResponseMemory::make(RequestContext& ctx) {
  const auto memory = std::make_shared<ResponseMemory>(ctx);
  ctx.keep_alive(memory);
  return *memory;
}

ResponseMemory::~ResponseMemory() {
  if (shared_bytes_ > 0) shares_of_process().release(owner_, shared_bytes_);
}

void ResponseMemory::add(std::size_t bytes, bool is_repeated) {
  bytes_ += bytes;
  if (is_repeated) repeated_bytes_ += bytes;
  if (bytes_ > bytes_max_) is_full_ = true;
  if (bytes_ - shared_bytes_ <= kUnsharedBytes) return;
  if (shared_bytes_ == 0) owner_ = owner_of(ctx_.session());
  if (!shares_of_process().add(owner_, bytes_ - shared_bytes_, bytes_max_)) is_full_ = true;
  shared_bytes_ = bytes_;
}

}  // namespace muir::server
