#include "server/tenancy/tenant/topic_id_cipher.h"

#include <gtest/gtest.h>

#include "server/tenancy/tenant/translation_testing.h"

namespace muir::server {
namespace {

TopicIdCipher cipher_of(std::string_view name, const ConfigMap& settings = {}) {
  return TopicIdCipher(make_tenant(name, settings)->derive_key("topic ids"));
}

// The example of FIPS 197, appendix C.3.  Clients keep ids, so the function must stay the same in every release.
TEST(TopicIdCipher, IsAes256) {
  OwnedBytes key(32);
  for (std::size_t i = 0; i < key.size(); ++i) key[i] = static_cast<std::byte>(i);
  EXPECT_EQ(TopicIdCipher(key).to_client(Uuid::from_halves(0x0011223344556677, 0x8899aabbccddeeff)),
            Uuid::from_halves(0x8ea2b7ca516745bf, 0xeafc49904b496089));
}

TEST(TopicIdCipher, AnotherConnectionOfTheTenantTranslatesBack) {
  TopicIdCipher first = cipher_of("acme");
  TopicIdCipher second = cipher_of("acme");
  for (const std::uint64_t low : {1, 1, 2, 0, 1}) {
    const Uuid stored = Uuid::from_halves(0, low);
    const Uuid shown = first.to_client(stored);
    EXPECT_EQ(shown == stored, stored.is_zero());
    EXPECT_EQ(first.to_stored(shown), stored);
    EXPECT_EQ(second.to_stored(shown), stored);
  }
}

TEST(TopicIdCipher, DependsOnTheNameAndTheSecret) {
  const Uuid stored = Uuid::from_halves(3, 4);
  const Uuid shown = cipher_of("acme").to_client(stored);
  EXPECT_NE(cipher_of("other").to_stored(shown), stored);
  EXPECT_NE(cipher_of("acme", {{"secret", "another secret of a test"}}).to_stored(shown), stored);
}

}  // namespace
}  // namespace muir::server
