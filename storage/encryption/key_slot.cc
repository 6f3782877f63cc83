#include "storage/encryption/key_slot.h"

#include <utility>

namespace muir::storage {

TenantKeyPtr KeySlot::exchange(TenantKeyPtr key) {
  const std::lock_guard guard(mutex_);
  return std::exchange(key_, std::move(key));
}

Result<TenantKeyPtr> KeySlot::get(const std::string& id) const {
  const std::lock_guard guard(mutex_);
  if (!key_) return EncryptionErrc::key_missing;
  if (id == key_->id()) return key_;
  if (!id.empty()) return EncryptionErrc::wrong_key;
  bool is_other_used = false;
  for (const auto& [used_id, use] : uses_) {
    if (use.expired()) continue;
    if (used_id == key_->id()) return key_;
    is_other_used = true;
  }
  if (is_other_used) return EncryptionErrc::wrong_key;
  return key_;
}

KeySlot::Use KeySlot::use(const std::string& id) {
  const std::lock_guard guard(mutex_);
  std::erase_if(uses_, [](const auto& entry) { return entry.second.expired(); });
  Use use = uses_[id].lock();
  if (!use) uses_[id] = use = std::make_shared<bool>();
  return use;
}

}  // namespace muir::storage
