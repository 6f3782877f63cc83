#include "server/config/tiering/sealed_state.h"

#include <utility>

#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::server {
namespace {

using storage::ChunkKey, storage::StoreError, storage::StoreResult;

constexpr std::string_view kSealedMagic = "muir-sealed-1\n";
constexpr std::size_t kSealBytesMax = 16 << 10;

class SealingStore final : public storage::ObjectStore {
 public:
  SealingStore(std::shared_ptr<ObjectStore> objects, std::string folder, storage::KeyPairRing pairs,
               std::string key_pair_id)
      : objects_(std::move(objects)),
        folder_(std::move(folder)),
        pairs_(std::move(pairs)),
        key_pair_id_(std::move(key_pair_id)) {}

  StoreResult<std::uint64_t> put(const std::string& name, const Source& source) override {
    if (key_pair_id_.empty() || !is_state(name)) return objects_->put(name, source);
    const ChunkKey key = ChunkKey::random();
    const auto wrapped = pairs_.wrap(key_pair_id_, key);
    if (!wrapped) return wrapped.error();
    wire::Writer head;
    head.write_view(as_bytes(kSealedMagic));
    for (const std::string_view text : {std::string_view(key_pair_id_), as_text(wrapped->key), as_text(wrapped->aad)})
      head.write_string(text, false);
    OwnedBytes object(head.bytes().begin(), head.bytes().end());
    const std::size_t piece_start = object.size();
    object.resize(piece_start + ChunkKey::kIvBytes);
    for (auto more = source(); !more || !more->empty(); more = source()) {
      if (!more) return more.error();
      object.insert(object.end(), more->begin(), more->end());
    }
    object.resize(object.size() + ChunkKey::kTagBytes);
    key.encrypt(MutableByteView(object).subspan(piece_start));
    ByteView rest = object;
    return objects_->put(name, [&rest] { return std::exchange(rest, {}); });
  }

  StoreResult<OwnedBytes> get(const std::string& name, std::size_t bytes_max) override {
    if (!is_state(name)) return objects_->get(name, bytes_max);
    auto object = objects_->get(name, bytes_max + kSealBytesMax);
    if (!object) return object;
    auto plain = unseal_state(std::move(*object), pairs_);
    if (!plain) return StoreError{plain.error().kind, name + ": " + plain.error().message};
    return plain;
  }

  StoreResult<> create(const std::string& name, ByteView bytes) override { return objects_->create(name, bytes); }
  StoreResult<> read(const std::string& name, std::uint64_t position, MutableByteView into) override {
    return objects_->read(name, position, into);
  }
  StoreResult<> remove(const std::string& name) override { return objects_->remove(name); }
  StoreResult<> list(const std::string& prefix, const std::function<void(const storage::ObjectInfo&)>& visit) override {
    return objects_->list(prefix, visit);
  }
  StoreResult<bool> is_versioned() override { return objects_->is_versioned(); }
  void cancel() override { objects_->cancel(); }
  bool is_local() const override { return objects_->is_local(); }

 private:
  // The brokers of an earlier release read the owner and the marks, which have only ids and offsets.
  bool is_state(std::string_view name) const {
    const std::string_view last = name.substr(name.rfind('/') + 1);
    return name.starts_with(folder_) && last != "owner" && !last.starts_with("broker-");
  }

  const std::shared_ptr<ObjectStore> objects_;
  const std::string folder_;
  const storage::KeyPairRing pairs_;
  const std::string key_pair_id_;
};

}  // namespace

std::shared_ptr<storage::ObjectStore> with_sealed_state(std::shared_ptr<storage::ObjectStore> objects,
                                                        std::string folder, storage::KeyPairRing pairs,
                                                        std::string key_pair_id) {
  return std::make_shared<SealingStore>(std::move(objects), std::move(folder), std::move(pairs),
                                        std::move(key_pair_id));
}

StoreResult<OwnedBytes> unseal_state(OwnedBytes object, const storage::KeyPairRing& pairs) {
  if (!as_text(object).starts_with(kSealedMagic)) return object;
  StoreError damaged{StoreError::Kind::damaged, "the encrypted object is damaged"};
  wire::Reader in(ByteView(object).subspan(kSealedMagic.size()));
  storage::WrappedChunkKey wrapped{std::string(in.read_text(in.read_uint16()))};
  for (OwnedBytes* const part : {&wrapped.key, &wrapped.aad}) {
    const ByteView bytes = as_bytes(in.read_text(in.read_uint16()));
    part->assign(bytes.begin(), bytes.end());
  }
  if (!in.ok() || in.remaining() < ChunkKey::kOverheadBytes) return damaged;
  const auto key = pairs.unwrap(wrapped);
  if (!key) return key.error();
  OwnedBytes plain(in.remaining() - ChunkKey::kOverheadBytes);
  if (!key->decrypt(MutableByteView(object).last(in.remaining()), plain)) return damaged;
  return plain;
}

}  // namespace muir::server
