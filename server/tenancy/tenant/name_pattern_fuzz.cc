// Any text is safe as the regular expression of a tenant.
#include <cstddef>
#include <cstdint>

#include "server/tenancy/tenant/name_pattern.h"
#include "wire/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string stored = muir::server::to_stored_pattern("a__", {reinterpret_cast<const char*>(data), size});
  CHECK(stored.starts_with("a__(?:"));
  static_cast<void>(muir::server::to_client_pattern("a__", stored));
  return 0;
}
