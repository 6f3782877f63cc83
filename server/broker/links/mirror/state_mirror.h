#pragma once

#include "server/broker/links/mirror/mirror_pass.h"

namespace muir::server {

// A standby has this note with the names of the kinds of state that its source has, and that it does not copy.
inline constexpr const char* kNotCopiedNote = "not.copied";

// Copies the kinds of state that only Muir has, such as protections.  Owner: a mirror, or a check.
class StateMirror {
 public:
  Task<LinkResult<>> run(MirrorPass& pass);

 private:
  static Task<LinkResult<>> announce_losses(MirrorPass& pass);

  bool is_source_muir_ = false;
};

}  // namespace muir::server
