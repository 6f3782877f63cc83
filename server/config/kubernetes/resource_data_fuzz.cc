// Any bytes as a response of the Kubernetes API server, as its data, and as a value: the values are UTF-8.
#include <cstdlib>
#include <string>

#include "server/config/kubernetes/resource_data.h"
#include "wire/codec/utf8.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::server::kubernetes;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const std::string head = R"({"kind":"Secret","data":)";
  const std::string documents[] = {text, head + text + "}", head + R"({"a":")" + text + R"("}})"};
  for (const std::string& json : documents) {
    const auto parsed = parse_resource(ResourceKind::secret, json);
    if (!parsed) continue;
    const std::string joined = join_matching(*parsed, "*", "\n");
    if (muir::wire::replace_invalid_utf8(joined) != joined) std::abort();
  }
  return 0;
}
