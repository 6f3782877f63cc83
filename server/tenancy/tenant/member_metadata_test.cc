#include "server/tenancy/tenant/member_metadata.h"

#include <deque>

#include <gtest/gtest.h>

#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::server {
namespace {

using wire::Entity;
using wire::EntityKind;

// Prefixes each name, but drops the name `foreign`.
class Prefixer final : public wire::EntityVisitor {
 public:
  void text(const Entity& entity, std::string_view& value) override {
    if (value == "foreign") entity.drop();
    value = names_.emplace_back("a__" + std::string(value));
  }
  void uuid(const Entity&, Uuid&) override {}
  void bytes(const Entity&, ByteView&) override {}
  void number(const Entity&, std::int64_t&) override {}
  void null(const Entity&) override {}

 private:
  std::deque<std::string> names_;
};

std::optional<std::string> translated(const std::string& bytes, EntityKind kind = EntityKind::member_subscription) {
  Prefixer prefixer;
  return translate_member_metadata(kind, as_bytes(bytes), prefixer);
}

std::string number(std::size_t value, std::size_t size = 4) {
  wire::Writer writer;
  writer.write_int32(static_cast<std::int32_t>(value));
  return std::string(as_text(writer.bytes().last(size)));
}

std::string text(const std::string& value) { return number(value.size(), 2) + value; }

// It has the form of a list of topics, and must still stay as it is.
const std::string kUserData = number(7) + number(1) + text("t");

std::string partitions(const std::string& topic) { return number(1) + text(topic) + number(1) + number(5); }

std::string subscription(std::size_t version, const std::string& topic) {
  return number(version, 2) + number(1) + text(topic) + kUserData + (version >= 1 ? partitions(topic) : "") +
         (version >= 2 ? number(9) : "") + (version >= 3 ? text("rack") : "");
}

TEST(MemberMetadata, ChangesOnlyTheNamesInEveryVersion) {
  for (std::size_t version = 0; version <= 3; ++version) {
    EXPECT_EQ(translated(subscription(version, "t")), subscription(version, "a__t"));
    EXPECT_EQ(translated(number(version, 2) + partitions("t") + kUserData, EntityKind::member_assignment),
              number(version, 2) + partitions("a__t") + kUserData);
  }
}

TEST(MemberMetadata, KeepsTheNumberAndTheFieldsOfALaterVersion) {
  EXPECT_EQ(translated(subscription(99, "t") + "later"), subscription(99, "a__t") + "later");
}

TEST(MemberMetadata, FindsTheNamesBeforeABrokenRest) {
  const auto broken = [](const std::string& topic) { return number(3, 2) + subscription(0, topic).substr(2) + "x"; };
  EXPECT_EQ(translated(broken("t")), broken("a__t"));
}

TEST(MemberMetadata, RemovesWhatTheVisitorDrops) {
  EXPECT_EQ(translated(subscription(1, "foreign")), number(1, 2) + number(0) + kUserData + number(0));
}

TEST(MemberMetadata, LeavesBytesWithoutNamesAlone) {
  const std::string without_topics = number(0, 2) + number(0) + number(0x80000000);
  for (const std::string& bytes : {std::string(), std::string("x"), std::string(R"({"host":"h"})"), without_topics})
    EXPECT_EQ(translated(bytes), std::nullopt);
}

TEST(MemberMetadata, PassesNoNamesThatItCannotTranslate) {
  EXPECT_EQ(translated(subscription(0, std::string(32767, 't'))), "");
  constexpr std::size_t kTooMany = wire::Reader::kArrayElementsMax + 1;
  EXPECT_EQ(translated(number(0, 2) + number(kTooMany) + text("t") + std::string(2 * (kTooMany - 1), '\0') + kUserData),
            "");
}

}  // namespace
}  // namespace muir::server
