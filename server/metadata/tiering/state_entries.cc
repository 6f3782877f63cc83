#include "server/metadata/tiering/state_entries.h"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/sha.h>

#include "server/config/files/config_text.h"
#include "wire/base/java_integer.h"
#include "wire/base/read_file.h"
#include "wire/record/crc32c.h"

namespace muir::server {
namespace {

constexpr std::string_view kStateMagic = "muir-state-1\n";

std::array<std::byte, SHA256_DIGEST_LENGTH> digest_of_key(ByteView bytes) {
  std::array<std::byte, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
           reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

void append_state_text(OwnedBytes& bytes, std::string_view text) {
  const ByteView more = muir::as_bytes(text);
  bytes.insert(bytes.end(), more.begin(), more.end());
}

void append_state_number(OwnedBytes& bytes, std::size_t number) {
  bytes.resize(bytes.size() + 4);
  store_big_endian(&bytes[bytes.size() - 4], static_cast<std::uint32_t>(number));
}

}  // namespace

std::optional<StateEntries> StateEntries::parse(ByteView bytes) {
  if (bytes.size() < kStateMagic.size() + 4 || !as_text(bytes).starts_with(kStateMagic)) return std::nullopt;
  ByteView rest = bytes.first(bytes.size() - 4).subspan(kStateMagic.size());
  if (load_big_endian<std::uint32_t>(bytes.last(4).data()) != wire::crc32c(rest)) return std::nullopt;
  StateEntries entries;
  while (!rest.empty()) {
    auto& [key, value] = entries.emplace_back();
    for (std::string* const part : {&key, &value}) {
      if (rest.size() < 4 || rest.size() - 4 < load_big_endian<std::uint32_t>(rest.data())) return std::nullopt;
      *part = as_text(rest.subspan(4, load_big_endian<std::uint32_t>(rest.data())));
      rest = rest.subspan(4 + part->size());
    }
  }
  return entries;
}

OwnedBytes StateEntries::encode() const { return StateEntryWriter(*this).finish(); }

std::string StateEntries::text(std::string_view key) const {
  const auto found = std::ranges::find(*this, key, &value_type::first);
  return found == end() ? std::string() : found->second;
}

std::int64_t StateEntries::number(std::string_view key) const {
  return parse_java_integer<std::int64_t>(text(key)).value_or(0);
}

storage::StoreResult<StateEntries> StateEntries::load(storage::ObjectStore& objects, const std::string& name,
                                                      const storage::ChunkKey* key) {
  auto bytes = objects.get(name, kBytesMax);
  if (!bytes) return bytes.error();
  std::optional<StateEntries> entries;
  if (key == nullptr) {
    entries = parse(*bytes);
  } else if (bytes->size() >= storage::ChunkKey::kOverheadBytes &&
             key->decrypt(*bytes, storage::ChunkKey::body_of(*bytes))) {
    entries = parse(storage::ChunkKey::body_of(*bytes));
  }
  if (!entries) return storage::StoreError{storage::StoreError::Kind::damaged, name + " is damaged"};
  return std::move(*entries);
}

storage::StoreResult<> StateEntries::store(storage::ObjectStore& objects, const std::string& name,
                                           const storage::ChunkKey* key) const {
  return StateEntryWriter(*this).store(objects, name, key);
}

StateEntryWriter::StateEntryWriter(const StateEntries& first) {
  append_state_text(bytes_, kStateMagic);
  for (const auto& [key, value] : first) add(key, value);
}

void StateEntryWriter::add(std::string_view key, std::string_view value) {
  for (const std::string_view part : {key, value}) {
    append_state_number(bytes_, part.size());
    append_state_text(bytes_, part);
  }
}

OwnedBytes StateEntryWriter::finish() && {
  append_state_number(bytes_, wire::crc32c(ByteView(bytes_).subspan(kStateMagic.size())));
  return std::move(bytes_);
}

storage::StoreResult<> StateEntryWriter::store(storage::ObjectStore& objects, const std::string& name,
                                               const storage::ChunkKey* key) && {
  OwnedBytes bytes = std::move(*this).finish();
  if (key != nullptr) {
    bytes.insert(bytes.begin(), storage::ChunkKey::kIvBytes, std::byte{0});
    bytes.resize(bytes.size() + storage::ChunkKey::kTagBytes);
    key->encrypt(bytes);
  }
  if (bytes.size() > StateEntries::kBytesMax)
    return storage::StoreError{storage::StoreError::Kind::rejected, name + " would be larger than 1 GiB"};
  ByteView rest = bytes;
  if (const auto size = objects.put(name, [&rest] { return std::exchange(rest, {}); }); !size) return size.error();
  return {};
}

storage::StoreResult<SecretsKey> SecretsKey::read(const std::string& path) {
  constexpr std::size_t kCharactersMin = 32;
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  const auto wrong = [](const std::string& why) {
    return storage::StoreError{storage::StoreError::Kind::no_key, "muir.tiered.secrets.key.file: " + why};
  };
  const auto file = read_named_file(path);
  if (!file) return wrong(file.error().message);
  const std::string_view text =
      trim(std::string_view(*file).substr(file->starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0));
  if (text.size() < kCharactersMin)
    return wrong(path + " needs at least 32 characters, such as those of `openssl rand -hex 32`");
  const auto secret = digest_of_key(muir::as_bytes(text));
  return SecretsKey{{secret},
                    fmt::format("secrets-{:016x}", load_big_endian<std::uint64_t>(digest_of_key(secret).data()))};
}

}  // namespace muir::server
