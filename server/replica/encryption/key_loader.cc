#include "server/replica/encryption/key_loader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "server/runtime/troubles.h"

namespace muir::server {

// One load() from the transit engine.  If nothing has changed it sends one request, whose response has no secret.
class KeyLoader::TransitRound {
 public:
  TransitRound(KeyLoader& loader, const WrappedKeys& loaded, KeyList local_keys, const std::stop_token& stop)
      : loader_(loader),
        transit_(*loader.sources_.transit),
        loaded_(loaded),
        earlier_(std::move(local_keys)),
        stop_(stop) {}

  TransitResult<LoadedKey> run(const storage::TenantKeyPtr& held) {
    for (const WrappedTenantKey& stored : keys_wrapped_by(loaded_, WrappedTenantKey::kByTransit)) {
      const bool is_held = held && held->id() == stored.key_id;
      if (held && !is_held && held->includes(stored.key_id)) continue;
      const auto opened = is_held ? confirm(stored, held) : open(stored.ciphertext);
      if (!opened && opened.error().kind != TransitError::Kind::rejected) return opened.error();
    }
    std::ranges::stable_sort(opened_, {}, &Opened::version);
    const std::vector<Opened> stored = opened_;
    const auto rotated = open_new_key();
    if (!rotated && (opened_.empty() || rotated.error().kind == TransitError::Kind::no_key)) return rotated.error();
    if (opened_.empty()) return held_rejection_;

    WrappedKeys wrapped = loaded_;
    LoadedKey result = chain(opened_, wrapped);
    const KeyFiles::Saved saved = loader_.files_.save(wrapped, loaded_);
    if (!saved.is_anywhere) {  // No record may depend on a key that a crash would lose.
      if (!held && stored.empty()) return TransitError{TransitError::Kind::failed, saved.failure};
      wrapped = loaded_;
      result = held ? LoadedKey{.key = held} : chain(stored, wrapped);
    }
    result.rotation_failure = rotated ? saved.failure : rotated.error().message;
    return result;
  }

 private:
  struct Opened {
    std::string ciphertext;
    storage::TenantKeyPtr key;

    std::uint32_t version() const { return transit_version_of(ciphertext); }
    WrappedTenantKey wrapped() const { return {std::string(WrappedTenantKey::kByTransit), key->id(), ciphertext}; }
  };

  TransitResult<void> open(const std::string& ciphertext) {
    const auto key = transit_.decrypt(loader_.tenant_, ciphertext, stop_);
    if (!key) return key.error();
    opened_.push_back({ciphertext, *key});
    return {};
  }

  // Checks that a restart would get the key in memory again.  If not, a later version of the transit key takes it over.
  TransitResult<void> confirm(const WrappedTenantKey& stored, const storage::TenantKeyPtr& held) {
    const auto rewrapped = transit_.rewrap(loader_.tenant_, stored.ciphertext, stop_);
    if (!rewrapped) {
      earlier_.push_back(held);
      held_rejection_ = rewrapped.error();
      rejected_version_ = transit_version_of(stored.ciphertext);
      return rewrapped.error();
    }
    latest_version_ = transit_version_of(*rewrapped);
    opened_.push_back({stored.ciphertext, held});
    return {};
  }

  // Adds a key if there is none of the latest version.  It takes the same way as after a restart, which proves that
  // way.
  TransitResult<void> open_new_key() {
    const std::uint32_t version = opened_.empty() ? rejected_version_ : opened_.back().version();
    if (latest_version_ != 0 && latest_version_ <= version) return {};
    const auto ciphertext = transit_.generate(loader_.tenant_, stop_);
    if (!ciphertext) return ciphertext.error();
    return transit_version_of(*ciphertext) > version ? open(*ciphertext) : TransitResult<void>();
  }

  // Makes the last of `opened` the current key.  It replaces the ciphertexts of the others in `wrapped`.
  LoadedKey chain(const std::vector<Opened>& opened, WrappedKeys& wrapped) const {
    KeyList keys = earlier_;
    for (const Opened& one : opened) {
      keys.push_back(one.key);
      wrapped.erase(one.wrapped());
    }
    wrapped.insert(opened.back().wrapped());
    return {.key = chain_keys(keys, wrapped), .name = fmt::format("version {}", opened.back().version())};
  }

  KeyLoader& loader_;
  TransitClient& transit_;
  const WrappedKeys& loaded_;
  KeyList earlier_;  // Keys that the engine does not give.
  const std::stop_token& stop_;
  std::vector<Opened> opened_;
  std::uint32_t latest_version_ = 0;    // 0: unknown.
  std::uint32_t rejected_version_ = 0;  // Of the key in memory, if the engine has rejected it.
  TransitError held_rejection_;
};

KeyLoader::KeyLoader(const KeySources& sources, const std::string& tenant)
    : sources_(sources), tenant_(tenant), files_(sources.disk, sources.log_dirs, tenant) {}

WrappedKeys KeyLoader::wrapped_keys() const {
  WrappedKeys keys = files_.load();
  keys.insert(unsaved_.begin(), unsaved_.end());
  return keys;
}

LoadedKey KeyLoader::load(const storage::TenantKeyPtr& held, const std::stop_token& stop, const WrappedKeys& shared) {
  std::optional<Troubles::Attempt> attempt(std::in_place, held ? Job::key_source : Job::encryption_key, tenant_);
  const KeyReading local = read_tenant_keys(sources_.settings, tenant_, stop);
  WrappedKeys loaded = wrapped_keys();
  attempt.reset();
  loaded.merge(without_replaced_ciphertexts(shared));
  const bool uses_transit = sources_.transit && !keys_wrapped_by(loaded, WrappedTenantKey::kByTransit).empty();
  if (!local && !uses_transit) return {.source_failure = local.error().message};
  const KeyList local_keys = local ? *local : KeyList();
  std::string failure;
  if (sources_.transit) {
    const auto wrapped = TransitRound(*this, loaded, local_keys, stop).run(held);
    if (wrapped) return *wrapped;
    if (wrapped.error().kind != TransitError::Kind::no_key) failure = wrapped.error().message;
  }
  if (local_keys.empty() || (uses_transit && !failure.empty())) return {.source_failure = failure};
  LoadedKey result = use_local_keys(local_keys, loaded);
  if (result.rotation_failure.empty()) result.source_failure = failure;
  return result;
}

// The new key is used even if the earlier ones cannot be stored, because the source has all of them.
LoadedKey KeyLoader::use_local_keys(const KeyList& keys, const WrappedKeys& loaded) {
  WrappedKeys wrapped = loaded;
  const storage::TenantKeyPtr key = chain_keys(keys, wrapped);
  const KeyFiles::Saved saved = files_.save(wrapped, loaded);
  unsaved_ = saved.is_anywhere ? WrappedKeys() : wrapped;
  return {.key = key, .name = fmt::format("line {} ({})", keys.size(), key->id()), .rotation_failure = saved.failure};
}

}  // namespace muir::server
