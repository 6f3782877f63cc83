#include <cstddef>
#include <cstdint>

#include "server/broker/telemetry/otlp.h"
#include "wire/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kPointsMax = 4;
  const auto points = muir::server::read_metrics_data({reinterpret_cast<const std::byte*>(data), size}, kPointsMax);
  CHECK(!points || points->size() <= kPointsMax);
  return 0;
}
