#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "server/replica/encryption/key_files.h"
#include "server/replica/encryption/key_source.h"
#include "server/replica/encryption/transit_client.h"

namespace muir::server {

// Where a broker gets keys, and where it stores wrapped ones.
struct KeySources {
  EncryptionSettings settings;
  storage::Disk& disk;
  std::vector<std::string> log_dirs;
  std::unique_ptr<TransitClient> transit =
      settings.transit ? std::make_unique<TransitClient>(*settings.transit) : nullptr;
};

// The result of KeyLoader::load().  Without a key and without a source failure, the sources have no key.
struct LoadedKey {
  storage::TenantKeyPtr key{};     // It includes the earlier keys.
  std::string name{};              // As KeyStatus::sufficient_key.
  std::string source_failure{};    // Why a source has failed.  With a key, the tenant does not use that source yet.
  std::string rotation_failure{};  // Why an earlier key is still needed.
};

// Gets the current key of one tenant.  A rotation is part of that: the earlier keys are wrapped by the current one and
// stored in the log directories (ADR 121).
// Owner: one thread at a time.
class KeyLoader {
 public:
  // `sources` outlives this object.
  KeyLoader(const KeySources& sources, const std::string& tenant);

  // `held` is the key in memory, or null.  `shared` are the wrapped keys of other brokers.  Blocks.
  LoadedKey load(const storage::TenantKeyPtr& held, const std::stop_token& stop, const WrappedKeys& shared = {});

  // Returns the wrapped keys that this broker's segments may need.  Blocks.
  WrappedKeys wrapped_keys() const;

  // Removes the wrapped keys.  No partition of the tenant may be left.
  void remove_files() { files_.remove(); }

 private:
  class TransitRound;

  LoadedKey use_local_keys(const KeyList& keys, const WrappedKeys& loaded);

  const KeySources& sources_;
  const std::string tenant_;
  KeyFiles files_;
  WrappedKeys unsaved_;  // What the last rotation of local keys has failed to store.
};

}  // namespace muir::server
