#pragma once

#include <functional>
#include <memory>
#include <string>

#include "server/config/broker_config.h"
#include "server/tenancy/tenant/key_statuses.h"
#include "storage/encryption/key_slot.h"

namespace muir::server {

// Returns the key slot for a topic by its stored name, or null if the topic is not encrypted.  May block briefly.
using KeySlotOfTopic = std::function<std::shared_ptr<storage::KeySlot>(const std::string& topic)>;

// Starts the threads that serve a broker's key source.  They run until the last copy of the result is destroyed.  The
// result is empty if the broker has no key source.  Fails as EncryptionSettings::from().
ConfigResult<KeySlotOfTopic> start_key_slots(const BrokerConfig& config, const std::shared_ptr<KeyStatuses>& statuses);

}  // namespace muir::server
