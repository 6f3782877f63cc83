#pragma once

#include <cstdint>

#include "wire/base/bytes.h"

namespace muir::wire {

// Returns the 32-bit Murmur2 hash with the seed of Kafka's Java producer, so that both map a key to the same partition.
std::uint32_t murmur2(ByteView bytes);

// Returns the partition, out of `partitions`, that the Java producer chooses for a record with this key.
inline std::int32_t partition_of_key(ByteView key, std::int32_t partitions) {
  return static_cast<std::int32_t>(murmur2(key) & 0x7fffffff) % partitions;
}

}  // namespace muir::wire
