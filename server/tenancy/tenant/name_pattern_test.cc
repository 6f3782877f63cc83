#include "server/tenancy/tenant/name_pattern.h"

#include <array>
#include <random>
#include <vector>

#include <gtest/gtest.h>
#include <re2/re2.h>

namespace muir::server {
namespace {

const std::string kPrefix = "a__";
constexpr int kPatterns = 2000;

bool matches(std::string_view pattern, const std::string& name) {
  return RE2::FullMatch(name, RE2(to_stored_pattern(kPrefix, pattern), RE2::Quiet));
}

// Returns all names of at most two letters.
std::vector<std::string> short_names() {
  std::vector<std::string> names{""};
  for (const char first : std::string_view("abA^)")) {
    names.emplace_back(1, first);
    for (const char second : std::string_view("ab^")) names.push_back({first, second});
  }
  return names;
}

std::string random_pattern(std::mt19937_64& random, bool has_anchors) {
  constexpr std::array kPieces{
      "a",  "b",   ".",   "*",    ".*", "?",   "|",    "(",   ")",       "(?:",  "[",  "]", "[^",  "-",  "[:alpha:]",
      "\\", "\\Q", "\\E", "(?i)", "$",  "\\^", "[a^]", "{2}", "\\p{^L}", "+-[:", ":]", "^", "\\A", "\\b"};
  constexpr std::size_t kAnchors = 3;
  std::string pattern;
  for (auto count = 1 + random() % 6; count > 0; --count)
    pattern += kPieces.at(random() % (kPieces.size() - (has_anchors ? 0 : kAnchors)));
  return pattern;
}

TEST(NamePattern, AnchorsApplyToTheClientsName) {
  for (const char* pattern :
       {"^orders$", "\\Aorders\\z", "^x|^orders", "(^orders)", "(?i)^ORDERS", "\\Qorders", "[^^]+", "^[^[:]\\Qrders"}) {
    EXPECT_TRUE(matches(pattern, "a__orders")) << pattern;
    EXPECT_FALSE(matches(pattern, "b__orders")) << pattern;
    EXPECT_FALSE(matches(pattern, "A__orders")) << pattern;
  }
}

TEST(NamePattern, APatternThatClosesTheParenthesisIsInvalid) {
  for (const char* pattern : {"x)|(.*", "x)|(?:.*", ".*)", "x\\", "[x", "(((.{100}){100}){100})"})
    EXPECT_FALSE(RE2(to_stored_pattern(kPrefix, pattern), RE2::Quiet).ok()) << pattern;
}

TEST(NamePattern, RejectsOnlyPatternsThatExpandFar) {
  const auto times = [](const char* part, int count) {
    std::string all;
    while (count-- > 0) all += part;
    return all;
  };
  const std::string group = "(" + times("a", 200) + ")";
  for (const std::string& pattern :
       {times("a{0,999}", 21), times("\\pL", 101), group + "{999}", group + "*(?i){999}"}) {
    const std::string stored = to_stored_pattern(kPrefix, pattern);
    EXPECT_NE(stored.find("too many repetitions"), std::string::npos) << pattern;
    EXPECT_FALSE(RE2(stored, RE2::Quiet).ok());
  }
  EXPECT_TRUE(matches("(" + times("orders|", 4000) + "x)-\\pL([a-z]|-){1,249}", "a__x-eu"));
}

TEST(NamePattern, AForeignPatternIsNotShown) {
  for (const char* stored : {".*", "b__(?:.*)", "a__(?:", ""}) EXPECT_EQ(to_client_pattern(kPrefix, stored), "");
}

TEST(NamePattern, NoRandomPatternMatchesAForeignName) {
  const std::uint64_t seed = std::random_device{}();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  const auto names = short_names();
  for (int i = 0; i < kPatterns; ++i) {
    const std::string pattern = random_pattern(random, true);
    const RE2 stored(to_stored_pattern(kPrefix, pattern), RE2::Quiet);
    if (!stored.ok()) continue;
    ASSERT_TRUE(RE2(pattern, RE2::Quiet).ok()) << pattern;
    for (const std::string& name : names) {
      for (const char* foreign : {"", "b__", "A__", "a_", "ba__"})
        ASSERT_FALSE(RE2::FullMatch(foreign + name, stored)) << pattern << " matches " << foreign << name;
    }
  }
}

TEST(NamePattern, ARandomPatternMatchesAsItDoesWithoutThePrefix) {
  const std::uint64_t seed = std::random_device{}();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  const auto names = short_names();
  int valid = 0;
  for (int i = 0; i < kPatterns; ++i) {
    const std::string pattern = (i % 2 == 0 ? "^" : "") + random_pattern(random, false);
    const RE2 alone(pattern, RE2::Quiet);
    // Such a caret may be an anchor after other text, and the stored pattern then matches more names.
    const bool has_inner_caret = pattern.find('^', 1) != std::string::npos;
    const bool is_exception = pattern.find("\\b") != std::string::npos || pattern.find("-[:") != std::string::npos;
    if (!alone.ok() || is_exception) continue;  // The header names the exceptions.
    ++valid;
    const std::string text = to_stored_pattern(kPrefix, pattern);
    const RE2 stored(text, RE2::Quiet);
    const std::string shown = to_client_pattern(kPrefix, text);
    ASSERT_TRUE(shown == pattern || shown == pattern + "\\E") << pattern << " is shown as " << shown;
    for (const std::string& name : names) {
      const bool is_expected = RE2::FullMatch(name, alone);
      if (is_expected || !has_inner_caret) {
        ASSERT_EQ(RE2::FullMatch(kPrefix + name, stored), is_expected) << pattern << " on " << name;
      }
    }
  }
  EXPECT_GT(valid, kPatterns / 10);
}

}  // namespace
}  // namespace muir::server
