#pragma once

#include "server/kraft/quorum/metadata_quorum.h"
#include "server/runtime/shard.h"

namespace muir::server {

// Lets a MetadataQuorum go on when it asks for it, and when one of its deadlines has come.  Everything that is appended
// in one loop turn is written with one write and one sync.
// Owner: the SharedServer; used on the controller's shard.
class QuorumDriver final : private TurnEnd, private Timer {
 public:
  // Both outlive this object.
  QuorumDriver(Shard& shard, MetadataQuorum& quorum) : shard_(shard), quorum_(quorum) {
    quorum_.hooks().wake = [this] { shard_.at_turn_end(*this); };
  }
  ~QuorumDriver() override { shard_.forget(*this); }

 private:
  void turn_ended() override { go_on(); }
  void fired() override { go_on(); }
  void go_on() {
    quorum_.poll();
    shard_.timers().arm(*this, quorum_.next_deadline());
  }

  Shard& shard_;
  MetadataQuorum& quorum_;
};

}  // namespace muir::server
