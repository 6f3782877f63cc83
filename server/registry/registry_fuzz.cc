// Any calls, records of `_schemas` and produced batches.  No id has two schemas.
#include <fuzzer/FuzzedDataProvider.h>

#include "server/registry/batch_check.h"
#include "server/registry/registry_request.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

std::string changed_text(FuzzedDataProvider& input, std::string text) {
  const std::string part = input.ConsumeBool() ? input.ConsumeRandomLengthString() : "";
  return text.replace(input.ConsumeIntegralInRange<std::size_t>(0, text.size()), part.size(), part);
}

RegistryCall fuzzed_call(FuzzedDataProvider& input) {
  const auto routes =
      input.PickValueInArray({registration_routes(), reading_routes(), removal_routes(), setting_routes()});
  const RegistryRoute& route = routes[input.ConsumeIntegralInRange<std::size_t>(0, routes.size() - 1)];
  RegistryCall call{std::string(route.method)};
  for (const auto part : std::views::split(route.path, '/')) {
    const std::string segment(part.begin(), part.end());
    call.path.push_back(
        segment != "*" ? segment : changed_text(input, input.PickValueInArray({"1", "latest", "t-value", ":.c:1"})));
  }
  call.query[input.PickValueInArray({"permanent", "deleted", "force", "normalize", "subject", "subjectPrefix", "limit",
                                     "key"})] = changed_text(input, "true");
  call.body = changed_text(
      input, input.PickValueInArray(
                 {R"({"schema":"\"int\"","mode":"IMPORT","compatibility":"NONE"})",
                  R"({"alias":"1","validateFields":true,"defaultMetadata":{"properties":{"confluent:reserved":"a"}}})",
                  R"({"version":-1,"ruleSet":{"domainRules":[{"name":"a"}]},"metadata":{"properties":{"a":"1"}}})",
                  R"({"schema":"\"long\"","id":1,"version":2,"metadata":{}})",
                  R"({"schema":"{}","schemaType":"JSON","references":[{"name":"a","subject":"1","version":1}]})"}));
  return call;
}

void fuzz_registry(FuzzedDataProvider& input) {
  RegistryView view;
  for (int step = input.ConsumeIntegralInRange(1, 20); step > 0; --step) {
    for (const RegistryRecord& record : decide_registry_call(view, fuzzed_call(input), {}).records)
      view.state.apply({changed_text(input, record.key),
                        record.value ? std::optional(changed_text(input, *record.value)) : std::nullopt});
  }
  for (const auto& [key, one] : view.state.with_prefix(""))
    CHECK(view.state.with_id(context_of(one->subject), one->id).front().second->text == one->text);
  const std::string value = changed_text(input, std::string("\0\0\0\0\1\2", 6));
  const wire::RecordHeader header{"__key_schema_id", as_bytes(value)};
  wire::BatchBuilder builder({});
  CHECK(builder.append({0, as_bytes(value), as_bytes(value), {&header, 1}}));
  const BatchCheck check{{.key = {input.ConsumeBool(), false, ValidationRules::Strategy::record},
                          .value = {true, true},
                          .only_counts = true},
                         "t",
                         1 << 20};
  check.run(view, as_bytes(changed_text(input, std::string(as_text(*builder.build())))), false);
}

}  // namespace
}  // namespace muir::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FuzzedDataProvider input(data, size);
  muir::server::fuzz_registry(input);
  return 0;
}
