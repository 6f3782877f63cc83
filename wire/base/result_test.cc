#include "wire/base/result.h"

#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace muir {
namespace {

const Error kRefused(ECONNREFUSED, boost::system::system_category());

// Counts the living objects, so that one that is destroyed twice or not at all is noticed.
struct Counted {
  static inline int living = 0;
  Counted() { ++living; }
  Counted(const Counted&) { ++living; }
  Counted& operator=(const Counted&) = default;
  ~Counted() { --living; }
};

TEST(Result, HasAValueOrAnError) {
  const Result<std::string> value = "text";
  ASSERT_TRUE(value);
  EXPECT_EQ(*value, "text");
  EXPECT_EQ(value.error(), Error());

  const Result<std::string> error = kRefused;
  EXPECT_FALSE(error);
  EXPECT_EQ(error.error(), kRefused);
}

TEST(Result, TakesAnErrorForAnErrorEvenIfItCouldBeAValue) {
  struct Reason {
    Reason() = default;
    Reason(std::string t) : text(std::move(t)) {}
    std::string text;
  };
  const BasicResult<bool, Error> flag = kRefused;
  EXPECT_FALSE(flag);
  const BasicResult<std::string, Reason> text = std::string("a value");
  EXPECT_TRUE(text);
  const BasicResult<int, Reason> number = std::string("a reason");
  EXPECT_EQ(number.error().text, "a reason");
}

TEST(Result, DestroysEachValueOnce) {
  {
    Result<Counted> a;
    Result<Counted> b = a;
    Result<Counted> c = kRefused;
    EXPECT_EQ(Counted::living, 2);
    c = b;
    EXPECT_EQ(Counted::living, 3);
    a = Result<Counted>(kRefused);
    EXPECT_EQ(Counted::living, 2);
    b = std::move(c);
  }
  EXPECT_EQ(Counted::living, 0);
}

TEST(Result, MovesValuesThatCannotBeCopied) {
  std::vector<Result<std::unique_ptr<int>>> results;
  results.reserve(10);
  for (int i = 0; i < 10; ++i) results.push_back(std::make_unique<int>(i));
  EXPECT_EQ(**results.front(), 0);
  const std::unique_ptr<int> taken = *std::move(results.back());
  EXPECT_EQ(*taken, 9);
}

TEST(Result, WithoutAValueIsSuccessOrAnError) {
  EXPECT_TRUE(ok());
  EXPECT_EQ(Result<>(kRefused).error(), kRefused);
  EXPECT_NE(Result<>(kRefused), ok());
}

}  // namespace
}  // namespace muir
