#pragma once

#include <functional>
#include <memory>
#include <string>

#include "server/config/broker_config.h"
#include "server/replica/encryption/shared_keys.h"
#include "server/tenancy/tenant/key_statuses.h"
#include "storage/encryption/key_slot.h"

namespace muir::server {

// Returns the key slot for a topic by its stored name, or null if the topic is not encrypted.  May block briefly.
using KeySlotOfTopic = std::function<std::shared_ptr<storage::KeySlot>(const std::string& topic)>;

struct KeySlots {
  KeySlotOfTopic slot_of;
  SharedKeys* shared = nullptr;  // Null without tiered storage.  It lives as long as the threads.
};

// Starts the threads that serve a broker's key source.  They run until the last copy of `slot_of` is destroyed.  The
// result is empty if the broker has no key source.  Fails as EncryptionSettings::from().
ConfigResult<KeySlots> start_key_slots(const BrokerConfig& config, const std::shared_ptr<KeyStatuses>& statuses,
                                       const KeyBucket& bucket);

}  // namespace muir::server
