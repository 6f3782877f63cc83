// The translation of tenants: the first bytes choose an API, a direction and a version, the rest is the body.  No name
// of another owner may pass in either direction.

#include "server/tenancy/tenant/translation.h"
#include "server/tenancy/tenant/translation_testing.h"
#include "server/tenancy/tenant/unknown_tags.h"
#include "wire/base/check.h"
#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"
#include "wire/schema/registry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir;
  constexpr std::size_t kChoiceBytes = 2;
  if (size < kChoiceBytes) return 0;
  const auto api = static_cast<wire::ApiKey>(data[0] / 2);
  if (!server::is_translatable(api)) return 0;
  const wire::MessageTable& table = *(data[0] % 2 == 0 ? wire::find_request(api) : wire::find_response(api));
  const int versions = table.versions.max - table.versions.min + 1;
  const auto version = static_cast<std::int16_t>(table.versions.min + data[1] % versions);

  wire::AnyMessage message(table);
  wire::Reader reader({reinterpret_cast<const std::byte*>(data + kChoiceBytes), size - kChoiceBytes});
  if (!wire::decode(table, reader, version, message.get())) return 0;
  server::drop_unknown_tags(table, message.get());
  CHECK(server::foreign_values_after_translation(message, version).empty());
  return 0;
}
