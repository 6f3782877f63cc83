#include "server/broker/links/driver/link_commands.h"

#include <gtest/gtest.h>

#include "server/broker/links/driver/switch_note.h"

namespace muir::server {
namespace {

LinkRecord link_in(LinkPhase phase) {
  LinkRecord link;
  link.name = "move";
  link.phase = phase;
  link.phase_version = 7;
  link.settings["source.bootstrap.servers"] = "old:9092";
  return link;
}

TEST(LinkCommands, NoCommandLeadsBackFromTheCommit) {
  for (const LinkPhase phase : {LinkPhase::promoting, LinkPhase::promoted, LinkPhase::reversed}) {
    for (const char* const verb : {"alter", "pause", "resume", "switch", "cancel", "failover"}) {
      const auto change = decide_link_command(link_in(phase), {"move", verb, boost::json::object()}, 0);
      EXPECT_TRUE(!change || !*change || (*change)->phase == phase) << verb;
    }
  }
}

TEST(LinkCommands, ACancellationAppliesOnlyToThePhaseThatWasSeen) {
  const auto change = decide_link_command(link_in(LinkPhase::holding), {"move", "cancel", {}}, 0);
  ASSERT_TRUE(change && *change);
  EXPECT_EQ((*change)->phase, LinkPhase::copying);
  EXPECT_EQ((*change)->if_phase_version, 7);
}

TEST(LinkCommands, ADeletionDoesNotChangeTheSideOfProxies) {
  EXPECT_EQ(deletion_of(link_in(LinkPhase::paused)).phase, LinkPhase::none);
  EXPECT_EQ(deletion_of(link_in(LinkPhase::promoted)).phase, LinkPhase::retired);
  EXPECT_EQ(deletion_of(link_in(LinkPhase::reversed)).phase, LinkPhase::reversed);
}

TEST(LinkCommands, AReasonWithInvalidTextCanBeReadAgain) {
  LinkRecord link = link_in(LinkPhase::holding);
  link.notes["switch"] = cancellation_of(link, "client \xff").notes.at("switch").value_or("");
  EXPECT_EQ(switch_note_of(link).cancellation, "client ?");
}

}  // namespace
}  // namespace muir::server
