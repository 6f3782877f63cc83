// Reports that can be decoded are encoded as the same bytes.
#include <algorithm>

#include "server/metadata/image/log_report.h"
#include "wire/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const muir::ByteView bytes = std::as_bytes(std::span(data, size));
  if (const auto reports = muir::server::decode_log_reports(bytes))
    CHECK(std::ranges::equal(muir::server::encode_log_reports(*reports), bytes));
  return 0;
}
