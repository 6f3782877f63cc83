#include "server/replica/encryption/key_slots.h"

#include "server/replica/encryption/shred_requests.h"
#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

struct KeyThreads {
  KeyThreads(const EncryptionSettings& settings, const std::vector<std::string>& log_dirs)
      : keys(settings), shred_requests(keys, log_dirs) {}

  KeyRing keys;
  ShredRequests shred_requests;
};

}  // namespace

ConfigResult<KeySlotOfTopic> start_key_slots(const BrokerConfig& config, std::shared_ptr<KeyStatuses>) {
  const auto settings = EncryptionSettings::from(config);
  if (!settings) return settings.error();
  if (!*settings) return KeySlotOfTopic();
  const auto threads = std::make_shared<KeyThreads>(**settings, config.log_dirs);
  return KeySlotOfTopic([threads](const std::string& topic) {
    const std::string tenant(encrypted_tenant_of(topic));
    return tenant.empty() ? nullptr : threads->keys.slot_of(tenant);
  });
}

}  // namespace muir::server
