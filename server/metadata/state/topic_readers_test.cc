#include "server/metadata/state/topic_readers.h"

#include <random>

#include <gtest/gtest.h>

#include "auth/acl/authorizer.h"
#include "server/metadata/image/metadata_changes.h"

namespace muir::server {
namespace {

constexpr const char* kReaderNames[] = {"User:a", "User:b", "User:*"};

MetadataImage random_access(std::mt19937& random) {
  MetadataImage image;
  MetadataChanges changes;
  for (std::size_t count = random() % 4; count > 0; --count) {
    wire::AccessControlEntryRecord record;
    record.id = Uuid::random();
    record.resource_type = static_cast<std::int8_t>(auth::ResourceType::TOPIC);
    const bool is_prefix = random() % 2 == 0;
    record.resource_name = is_prefix ? "ord" : "orders";
    record.pattern_type =
        static_cast<std::int8_t>(is_prefix ? auth::PatternType::PREFIXED : auth::PatternType::LITERAL);
    record.principal = kReaderNames[random() % 3];
    record.host = random() % 3 == 0 ? "10.0.0.1" : "*";
    record.operation = static_cast<std::int8_t>(random() % 3 == 0 ? auth::Operation::WRITE : auth::Operation::READ);
    record.permission_type =
        static_cast<std::int8_t>(random() % 3 == 0 ? auth::Permission::DENY : auth::Permission::ALLOW);
    EXPECT_TRUE(image.acls.apply(record, changes));
  }
  return image;
}

TEST(TopicReaders, ExceedWheneverTheAuthorizerAdmitsANewReader) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    const MetadataImage before = random_access(random), after = random_access(random);
    const bool is_open = random() % 2 == 0;
    const auth::Authorizer authorizer({.allow_everyone_if_no_acl_found = is_open});
    const TopicReaders noted = TopicReaders::parse(TopicReaders::of(before, "orders").to_text());
    ASSERT_FALSE(TopicReaders::of(before, "orders").exceed(noted, is_open)) << "seed " << seed;
    for (const char* const user : {"a", "b", "c"}) {
      for (const char* const host : {"10.0.0.1", "10.0.0.2"}) {
        const auth::Principal principal{"User", user};
        const auto may_read = [&](const MetadataImage& image) {
          const auth::Resource topic{auth::ResourceType::TOPIC, "orders"};
          return authorizer.decide(image.acls.index(), {principal, host}, auth::Operation::READ, topic).is_allowed;
        };
        const bool is_new = may_read(after) && !may_read(before);
        ASSERT_TRUE(!is_new || TopicReaders::of(after, "orders").exceed(noted, is_open)) << "seed " << seed;
      }
    }
  }
}

}  // namespace
}  // namespace muir::server
