#include "server/request/api_table.h"

#include <algorithm>
#include <utility>

namespace muir::server {

ApiTable::ApiTable(std::vector<Api> apis, bool with_unstable_versions) : apis_(std::move(apis)) {
  std::ranges::sort(apis_, {}, &Api::key);
  for (Api& api : apis_) {
    if (with_unstable_versions && api.has_unstable_version) ++api.version_max;
  }
}

const Api* ApiTable::find(std::int16_t key) const {
  const auto found = std::ranges::lower_bound(apis_, static_cast<wire::ApiKey>(key), {}, &Api::key);
  return found != apis_.end() && found->key == static_cast<wire::ApiKey>(key) ? &*found : nullptr;
}

}  // namespace muir::server
