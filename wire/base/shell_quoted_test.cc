#include "wire/base/shell_quoted.h"

#include <gtest/gtest.h>

namespace muir {
namespace {

TEST(ShellQuoted, KeepsPrintableTextReadable) {
  EXPECT_EQ(shell_quoted(""), "''");
  EXPECT_EQ(shell_quoted(R"(a $b `c` \d)"), R"('a $b `c` \d')");
  EXPECT_EQ(shell_quoted("it's"), R"('it'\''s')");
}

TEST(ShellQuoted, WritesOtherBytesAsCodes) {
  EXPECT_EQ(shell_quoted("a\n'\\\x1b\xc3\xa9"), R"($'a\x0a\x27\x5c\x1b\xc3\xa9')");
}

}  // namespace
}  // namespace muir
