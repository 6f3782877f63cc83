// Any lines are safe as the period of a request, and as the keys and values of __muir_usage.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "server/broker/tenants/usage_period.h"
#include "wire/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using muir::server::UsagePeriod;
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  const auto next_line = [&rest] {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    return line;
  };
  auto period = UsagePeriod::parse(next_line());
  if (!period) period = UsagePeriod::parse("5/50/");
  period->apply("/begin", "1 1 1");
  period->apply("/end", "1 1 1");
  while (!rest.empty()) {
    const std::string_view key = next_line();
    period->apply(key, next_line());
  }
  for (const auto& [key, value] : period->finish(100)) CHECK(value.find('-') == std::string::npos);
  return 0;
}
