#include "auth/sasl/password_verifier.h"

#include <gtest/gtest.h>

namespace muir::auth {
namespace {

TEST(PasswordVerifier, ANameThatCouldChangeAFilterOrALogLineIsNotSafe) {
  for (const char* const user : {"", "*", "a)(uid=*", "a\\2a", "a,ou=admins", " a", "a ", "a\nb", "a\x7f"})
    EXPECT_FALSE(is_safe_user_name(user)) << user;
  EXPECT_FALSE(is_safe_user_name(std::string(256, 'a')));
  EXPECT_TRUE(is_safe_user_name(std::string(255, 'a')));
  EXPECT_TRUE(is_safe_user_name("Mary O'Neil-2@example.com"));
}

// With a missing socket, every check that reaches the verifier is `unavailable`.
TEST(PasswordVerifier, UnusableLoginsAreRefusedWithoutTheVerifier) {
  const VerifierSettings settings{.path = ::testing::TempDir() + "muir-no-such-socket", .service = "kafka"};
  for (const UserPassword& login :
       {UserPassword{"*", "x"}, UserPassword{"a", ""}, UserPassword{"a", std::string(256, 'x')}})
    EXPECT_EQ(check_password(settings, login).kind, PasswordVerdict::Kind::refused);
}

}  // namespace
}  // namespace muir::auth
