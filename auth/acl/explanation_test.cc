#include "auth/acl/explanation.h"

#include <gtest/gtest.h>

namespace muir::auth {
namespace {

const Principal kUserAlice{"User", "alice"};
const Resource kOrdersTopic{ResourceType::TOPIC, "orders"};

Acl allow_from_host(std::string name, std::string principal, std::string host, Operation operation) {
  return {ResourceType::TOPIC, std::move(name), PatternType::LITERAL, std::move(principal),
          std::move(host),     operation,       Permission::ALLOW};
}

std::string why(const Acl& acl, Operation operation) {
  return why_not(acl, {kUserAlice, "10.0.0.1"}, operation, kOrdersTopic);
}

TEST(Explanation, SaysWhatAnAclIsAboutInstead) {
  EXPECT_EQ(why(allow_from_host("orders", "User:alice", "*", Operation::READ), Operation::DESCRIBE), "");
  EXPECT_EQ(why(allow_from_host("order", "User:alice", "*", Operation::READ), Operation::READ),
            "applies only to LITERAL order");
  EXPECT_EQ(why(allow_from_host("orders", "User:bob", "*", Operation::READ), Operation::READ),
            "applies only to User:bob");
  EXPECT_EQ(why(allow_from_host("*", "User:*", "10.0.0.2", Operation::READ), Operation::READ),
            "applies only to the host 10.0.0.2");
  EXPECT_EQ(why(allow_from_host("orders", "User:alice", "*", Operation::DESCRIBE), Operation::READ),
            "allows DESCRIBE, which does not imply READ");
  Acl denial = allow_from_host("orders", "User:alice", "*", Operation::READ);
  denial.permission = Permission::DENY;
  EXPECT_EQ(why(denial, Operation::DESCRIBE), "denies READ, which does not deny DESCRIBE");
}

}  // namespace
}  // namespace muir::auth
