#include "server/metadata/image/acls_image.h"

#include <map>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "auth/acl/authorizer.h"
#include "server/metadata/image/metadata_image.h"
#include "server/metadata/image/record_stream_testing.h"

namespace muir::server {
namespace {

using auth::Acl;
using auth::Operation;
using auth::PatternType;
using auth::Permission;
using auth::ResourceType;

constexpr int kRuns = 20, kSteps = 100, kChecks = 20, kStepsBetweenRestarts = 10;

// Returns whether an ACL applies, as Kafka's documentation describes it.
bool applies(const Acl& acl, const std::string& user, const std::string& host, Operation operation,
             const std::string& topic) {
  if (acl.principal != "User:*" && acl.principal != "User:" + user) return false;
  if (acl.host != "*" && acl.host != host) return false;
  const bool is_prefix = acl.pattern_type == PatternType::PREFIXED;
  if (is_prefix ? !topic.starts_with(acl.resource_name) : acl.resource_name != "*" && acl.resource_name != topic)
    return false;
  if (acl.operation == Operation::ALL || acl.operation == operation) return true;
  const bool implies = acl.operation == Operation::READ || acl.operation == Operation::WRITE;
  return acl.permission == Permission::ALLOW && operation == Operation::DESCRIBE && implies;
}

using Acls = std::map<Uuid, Acl>;

bool naive(const Acls& acls, const std::string& user, const std::string& host, Operation operation,
           const std::string& topic) {
  bool is_allowed = false;
  for (const auto& [id, acl] : acls) {
    if (!applies(acl, user, host, operation, topic)) continue;
    if (acl.permission == Permission::DENY) return false;
    is_allowed = true;
  }
  return is_allowed;
}

// Draws inputs from a few values only, so that ACLs overlap.
struct RandomInputs {
  explicit RandomInputs(std::uint64_t seed) : random(seed) {}

  template <class T>
  T one_of(const std::vector<T>& choices) {
    return choices[random() % choices.size()];
  }
  std::string user() { return one_of<std::string>({"alice", "bob"}); }
  std::string host() { return one_of<std::string>({"10.0.0.1", "10.0.0.2"}); }
  std::string topic() { return one_of<std::string>({"a", "ab", "abc", "b"}); }
  Operation operation() { return one_of<Operation>({Operation::READ, Operation::WRITE, Operation::DESCRIBE}); }

  Acl acl() {
    Acl acl;
    acl.resource_type = ResourceType::TOPIC;
    acl.pattern_type = one_of<PatternType>({PatternType::LITERAL, PatternType::PREFIXED});
    acl.resource_name = acl.pattern_type == PatternType::LITERAL && random() % 4 == 0 ? "*" : topic();
    acl.principal = random() % 4 == 0 ? "User:*" : "User:" + user();
    acl.host = random() % 2 == 0 ? "*" : host();
    acl.operation = random() % 4 == 0 ? Operation::ALL : operation();
    acl.permission = random() % 3 == 0 ? Permission::DENY : Permission::ALLOW;
    return acl;
  }

  std::mt19937_64 random;
};

OwnedBytes added(const Uuid& id, const Acl& acl) {
  wire::AccessControlEntryRecord record;
  record.id = id;
  record.resource_type = static_cast<std::int8_t>(acl.resource_type);
  record.resource_name = acl.resource_name;
  record.pattern_type = static_cast<std::int8_t>(acl.pattern_type);
  record.principal = acl.principal;
  record.host = acl.host;
  record.operation = static_cast<std::int8_t>(acl.operation);
  record.permission_type = static_cast<std::int8_t>(acl.permission);
  return frame_of(record);
}

OwnedBytes removed(const Uuid& id) {
  wire::RemoveAccessControlEntryRecord record;
  record.id = id;
  return frame_of(record);
}

// Returns the image of a broker that starts with this snapshot.
MetadataImage started_with(const std::vector<OwnedBytes>& snapshot) {
  MetadataImage image;
  MetadataChanges changes;
  for (const OwnedBytes& frame : snapshot) EXPECT_TRUE(image.apply(frame, changes));
  return image;
}

void change(RandomInputs& inputs, MetadataImage& image, Acls& acls) {
  MetadataChanges changes;
  if (!acls.empty() && inputs.random() % 5 < 2) {
    const auto at = std::next(acls.begin(), static_cast<std::ptrdiff_t>(inputs.random() % acls.size()));
    ASSERT_TRUE(image.apply(removed(at->first), changes));
    acls.erase(at);
    return;
  }
  const auto id = Uuid::from_halves(inputs.random(), inputs.random());
  acls[id] = inputs.acl();
  ASSERT_TRUE(image.apply(added(id, acls[id]), changes));
}

void check_decision(RandomInputs& inputs, const MetadataImage& image, const Acls& acls) {
  static const auth::Authorizer authorizer(auth::Authorizer::Settings{});
  const std::string user = inputs.user(), host = inputs.host(), topic = inputs.topic();
  const Operation operation = inputs.operation();
  const auth::Principal principal{"User", user};
  const auto decided =
      authorizer.decide(image.acls.index(), {principal, host}, operation, {ResourceType::TOPIC, topic}).is_allowed;
  ASSERT_EQ(decided, naive(acls, user, host, operation, topic)) << user << " from " << host << ", topic " << topic;
}

// CVE-2024-27309.
TEST(AclsImage, DecidesAsANaiveModelAlsoAfterSnapshotsAndStarts) {
  const auto seed = std::random_device{}();
  SCOPED_TRACE("seed " + std::to_string(seed));
  RandomInputs inputs(seed);
  for (int run = 0; run < kRuns; ++run) {
    MetadataImage image;
    Acls acls;
    for (int step = 0; step < kSteps; ++step) {
      change(inputs, image, acls);
      if (step % kStepsBetweenRestarts == 0) image = started_with(image.to_records());
      for (int i = 0; i < kChecks; ++i) check_decision(inputs, image, acls);
      if (HasFatalFailure()) return;
    }
  }
}

}  // namespace
}  // namespace muir::server
