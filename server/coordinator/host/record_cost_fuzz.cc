#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "server/coordinator/host/record_cost.h"
#include "wire/base/check.h"

// The first byte is the size of the key.  The key and the value follow.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::server;
  if (size == 0) return 0;
  const muir::ByteView bytes(reinterpret_cast<const std::byte*>(data) + 1, size - 1);
  const std::size_t key_bytes = std::min<std::size_t>(data[0], bytes.size());
  for (const auto topic : {StateTopicKind::groups, StateTopicKind::transactions, StateTopicKind::shares}) {
    const auto key = StateKey::parse(topic, bytes.first(key_bytes));
    if (!key) continue;
    CHECK(key->id.starts_with(tenant_prefix_in(key->id)));
    CHECK(cost_of_record(topic, *key, bytes.subspan(key_bytes)).memory > 0);
  }
  return 0;
}
