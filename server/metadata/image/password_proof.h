#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "wire/base/bytes.h"

namespace muir::server {

class ScramImage;

// Identifies a SCRAM credential without being a secret.  A new password or salt gives another id.
std::string password_id(ByteView stored_key);

// The SCRAM credential whose password a client has proved.  Its access ends with that credential (ADR 135).
struct PasswordProof {
  static constexpr std::size_t kNextIdsMax = 8;

  // Returns the proof of a client that has just logged in by the SCRAM mechanism of this number, or by PLAIN if there
  // is no number.  Returns nothing if the user has no such credential.
  static std::optional<PasswordProof> current(const ScramImage& scram, const std::string& user,
                                              std::optional<std::int8_t> mechanism = std::nullopt);

  // Returns whether the user still has the credential.
  bool holds_in(const ScramImage& scram) const;

  // Lets the proof hold with another credential of the user too, because the client itself is about to change them.
  void add(const ScramImage& scram, std::string other_id);

  std::string user;
  std::string id;
  bool is_plain = false;  // The client has sent the password itself, which a superseded credential does not accept.
  // These are from the last calls of add().  The controller may have applied more of them than this node.
  std::vector<std::string> next_ids{};
};

}  // namespace muir::server
