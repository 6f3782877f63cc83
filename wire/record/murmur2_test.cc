#include "wire/record/murmur2.h"

#include <gtest/gtest.h>

namespace muir::wire {
namespace {

// The expected values are results of org.apache.kafka.common.utils.Utils.murmur2.
TEST(Murmur2, EqualsTheHashOfKafkasProducer) {
  const std::pair<const char*, std::uint32_t> expected[] = {
      {"", 0x106e08d9},
      {"a", 0xa2d0b27c},
      {"ab", 0x12d8262a},
      {"abc", 0x1c94221b},
      {"abcd", 0xb11ab5f4},
      {"abcde", 0x1b897edd},
      {"key-17", 0x3909d434},
      {"Gr\xc3\xbc\xc3\x9f"
       "e",
       0x46fa89a7},
      {"a longer key with 30 bytes in it", 0x5dbfb5b3},
  };
  for (const auto& [key, hash] : expected) EXPECT_EQ(murmur2(as_bytes(key)), hash) << key;
}

TEST(Murmur2, ChoosesAnExistingPartition) {
  for (const char* key : {"a", "abcd", "key-17"}) {
    const std::int32_t partition = partition_of_key(as_bytes(key), 3);
    EXPECT_GE(partition, 0) << key;
    EXPECT_LT(partition, 3) << key;
  }
}

}  // namespace
}  // namespace muir::wire
