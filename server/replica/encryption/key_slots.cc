#include "server/replica/encryption/key_slots.h"

#include "server/replica/encryption/shred_requests.h"
#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

struct KeyThreads {
  KeyThreads(const EncryptionSettings& settings, const std::vector<std::string>& log_dirs,
             const std::shared_ptr<KeyStatuses>& statuses, const KeyBucket& bucket)
      : keys(settings, log_dirs, statuses, bucket), shred_requests(keys, log_dirs) {}

  KeyRing keys;
  ShredRequests shred_requests;
};

}  // namespace

ConfigResult<KeySlots> start_key_slots(const BrokerConfig& config, const std::shared_ptr<KeyStatuses>& statuses,
                                       const KeyBucket& bucket) {
  const auto settings = EncryptionSettings::from(config);
  if (!settings) return settings.error();
  if (!*settings) return KeySlots();
  const auto threads = std::make_shared<KeyThreads>(**settings, config.log_dirs, statuses, bucket);
  const auto slot_of = [threads](const std::string& topic) {
    const std::string tenant(encrypted_tenant_of(topic));
    return tenant.empty() ? nullptr : threads->keys.slot_of(tenant);
  };
  return KeySlots{slot_of, threads->keys.shared_keys()};
}

}  // namespace muir::server
