#include "server/metadata/state/topic_readers.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "auth/sasl/digest.h"

namespace muir::server {
namespace {

constexpr std::size_t kReaderDigits = 16;

std::string digest_of_reader(std::string_view principal, std::string_view host) {
  const auto digest = auth::hash(auth::Digest::sha_256, as_bytes(fmt::format("{} {}", host, principal)));
  return fmt::format("{:02x}", fmt::join(ByteView(digest).first(kReaderDigits / 2), ""));
}

}  // namespace

TopicReaders TopicReaders::of(const MetadataImage& access, std::string_view topic) {
  const auth::AclFilter filter{
      .resource_type = auth::ResourceType::TOPIC, .resource_name = topic, .pattern_type = auth::PatternType::MATCH};
  TopicReaders readers;
  for (const auto& [id, acl] : access.acls.all()) {
    if (!filter.matches(*acl)) continue;
    readers.has_acls = true;
    if (acl->operation != auth::Operation::READ && acl->operation != auth::Operation::ALL) continue;
    (acl->permission == auth::Permission::ALLOW ? readers.allowed : readers.denied)
        .insert(digest_of_reader(acl->principal, acl->host));
  }
  return readers;
}

std::string TopicReaders::to_text() const {
  std::string text = has_acls ? "1" : "0";
  for (const auto& [sign, digests] : {std::pair('-', &denied), std::pair('+', &allowed)})
    for (const std::string& digest : *digests)
      if (text.size() + 1 + kReaderDigits <= kTextBytesMax) text += sign + digest;
  return text;
}

TopicReaders TopicReaders::parse(std::string_view text) {
  TopicReaders readers{.has_acls = !text.starts_with('0')};
  for (std::size_t at = 1; at + kReaderDigits < text.size(); at += 1 + kReaderDigits)
    (text[at] == '+' ? readers.allowed : readers.denied).emplace(text.substr(at + 1, kReaderDigits));
  return readers;
}

void TopicReaders::allow_everybody() { allowed.insert(digest_of_reader("User:*", "*")); }

bool TopicReaders::exceed(const TopicReaders& other, bool is_open_by_default) const {
  const auto has_everybody = [is_open_by_default](const TopicReaders& readers) {
    return (is_open_by_default && !readers.has_acls) || readers.allowed.contains(digest_of_reader("User:*", "*"));
  };
  if (allowed.empty() && !has_everybody(*this)) return false;
  if (!std::ranges::includes(denied, other.denied)) return true;
  return !has_everybody(other) && (has_everybody(*this) || !std::ranges::includes(other.allowed, allowed));
}

}  // namespace muir::server
