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
  if (key_->includes(id)) return key_;
  if (!id.empty()) return EncryptionErrc::wrong_key;
  bool is_other_used = false;
  for (const auto& [used_id, use] : uses_) {
    if (use.expired()) continue;
    if (key_->includes(used_id)) return key_;
    is_other_used = true;
  }
  if (is_other_used) return EncryptionErrc::wrong_key;
  return key_;
}

TenantKeyPtr KeySlot::current() const {
  const std::lock_guard guard(mutex_);
  return key_;
}

Result<void> KeySlot::check() const {
  const std::lock_guard guard(mutex_);
  if (!key_) return EncryptionErrc::key_missing;
  for (const auto& [id, use] : uses_)
    if (!use.expired() && !key_->includes(id)) return EncryptionErrc::wrong_key;
  return ok();
}

KeySlot::Use KeySlot::use(const std::string& id) {
  std::unique_lock lock(mutex_);
  std::erase_if(uses_, [](const auto& entry) { return entry.second.expired(); });
  Use use = uses_[id].lock();
  if (use) return use;
  uses_[id] = use = std::make_shared<bool>();
  const bool is_wrong = key_ && !key_->includes(id);
  lock.unlock();
  if (is_wrong && on_wrong_key_) on_wrong_key_();
  return use;
}

}  // namespace muir::storage
