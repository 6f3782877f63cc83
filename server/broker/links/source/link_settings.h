#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"
#include "server/metadata/calls/link_error.h"
#include "server/transport/node_address.h"

namespace re2 {
class RE2;
}

namespace muir::server {

// Selects names by two lists of regular expressions.  Immutable, and cheap to copy.
class LinkFilter {
 public:
  // Reads the settings `key` and `key`.exclude.
  static LinkResult<LinkFilter> read(const ConfigMap& settings, const std::string& key);

  bool matches(std::string_view name) const;
  bool matches_all() const { return !included_ && !excluded_; }
  bool lists_included() const { return included_ != nullptr; }

 private:
  std::shared_ptr<const re2::RE2> included_;  // Null: all names.
  std::shared_ptr<const re2::RE2> excluded_;
};

// The settings of a link, parsed and checked.  Secret: `client_keys` has passwords.
struct LinkSettings {
  // Reads no file.  Every error is final, and names the key.
  static LinkResult<LinkSettings> read(const ConfigMap& settings);

  // Adds the passwords and keys of `secrets_file` to `client_keys`.  Blocks.
  LinkResult<> add_secrets_of_file();

  std::vector<NodeAddress> bootstrap;
  ConfigMap client_keys;  // source.ssl.* and source.sasl.*, without `source.`
  bool has_tls = false;
  bool has_sasl = false;

  std::string tenant;
  std::string source_tenant;
  LinkFilter topics;
  LinkFilter groups;
  LinkFilter transactional_ids;
  std::string secrets_file;

  std::int64_t bytes_per_second_max = 0;  // For the whole link.  Zero: no limit.
  std::int64_t state_bytes_max = std::int64_t{256} << 20;
  std::int32_t replication_factor = -1;  // -1: that of the source, as far as there are brokers.
  bool copies_acls = true;
  bool copies_quotas = true;
  bool deletes_topics = true;
  std::chrono::milliseconds refresh_interval{5'000};
  std::chrono::milliseconds step_delay{0};
};

// Returns the settings with `[hidden]` in the place of each secret.
ConfigMap without_secrets(const ConfigMap& settings);

}  // namespace muir::server
