#include "wire/record/xxhash32.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace muir::wire {

std::uint32_t xxhash32(ByteView bytes) { return XXH32(bytes.data(), bytes.size(), 0); }

}  // namespace muir::wire
