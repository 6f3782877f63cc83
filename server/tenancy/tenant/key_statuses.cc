#include "server/tenancy/tenant/key_statuses.h"

#include <utility>

namespace muir::server {

std::string_view KeyStatus::problem_text() const {
  switch (problem) {
    case Problem::none:
      break;
    case Problem::missing:
      return "the encryption key is missing";
    case Problem::wrong:
      return "the encryption key is not the one that the records were written with";
    case Problem::source_fails:
      return "the source of the encryption key fails, so a restart would lose the key";
  }
  return {};
}

void KeyStatuses::set(const std::string& tenant, const KeyStatus& status) {
  const std::lock_guard guard(mutex_);
  if (std::exchange(all_[tenant], status) != status) changed_.insert(tenant);
  if (status == KeyStatus{}) all_.erase(tenant);
  with_findings_.erase(tenant);
  if (status.problem != KeyStatus::Problem::none || status.is_rotation_unfinished) with_findings_[tenant] = status;
}

KeyStatus KeyStatuses::of(std::string_view tenant) const {
  const std::lock_guard guard(mutex_);
  const auto found = all_.find(tenant);
  return found == all_.end() ? KeyStatus{} : found->second;
}

KeyStatuses::ByTenant KeyStatuses::with_findings() const {
  const std::lock_guard guard(mutex_);
  return with_findings_;
}

std::set<std::string> KeyStatuses::take_changed() {
  const std::lock_guard guard(mutex_);
  return std::exchange(changed_, {});
}

}  // namespace muir::server
