#pragma once

#include <cstdint>

namespace muir::server {

// If a ListOffsets request has this tagged field, the timestamp in each result is LogTiering::upload_wait_ms().
inline constexpr std::uint32_t kUploadWaitTag = 10'001;

}  // namespace muir::server
