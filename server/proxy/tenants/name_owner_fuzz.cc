// Any record is safe in the topic of the owners, and none deletes a tenant that the file has not deleted.
#include <cstddef>
#include <cstdint>

#include "server/proxy/tenants/name_owner.h"
#include "wire/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using muir::server::NameOwner;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(NameOwner::parse(text, ""));
  const auto owner = NameOwner::parse("acme/1", text);
  CHECK(owner && NameOwner::parse(owner->key(), owner->value()) == owner);
  CHECK(!decide_by_owner({.name = "acme", .cluster_id = owner->cluster_id}, &*owner, true).removes_data);
  return 0;
}
