#pragma once

// Keys for tests.

#include <memory>
#include <string>

#include "storage/encryption/key_slot.h"

namespace muir::storage::testing {

// Returns the text of the key that repeats one hexadecimal digit.
inline std::string key_text(char digit) { return std::string(2 * TenantKey::kBytes, digit) + "\n"; }

inline TenantKeyPtr test_key(char digit = '1') { return TenantKey::parse(key_text(digit)); }

inline std::shared_ptr<KeySlot> slot_with(TenantKeyPtr key, bool allows_old_plaintext = true) {
  auto slot = std::make_shared<KeySlot>(allows_old_plaintext);
  slot->exchange(std::move(key));
  return slot;
}

}  // namespace muir::storage::testing
