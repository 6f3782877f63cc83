#include "auth/tls/stores/alias_order.h"

#include <algorithm>
#include <map>
#include <set>

#include "auth/tls/base/unicode.h"

namespace muir::auth {
namespace {

// String.hashCode()
std::uint32_t hash_of(const std::string& text) {
  const OwnedBytes units = to_utf16(text);
  std::uint32_t hash = 0;
  for (std::size_t i = 0; i < units.size(); i += 2) hash = 31 * hash + load_big_endian<std::uint16_t>(units.data() + i);
  return hash;
}

// A bucket's newest entry is its last one here, and the first that Java lists.
using Buckets = std::vector<std::vector<std::string>>;

void put(Buckets& buckets, std::string alias) {
  const std::size_t index = (hash_of(alias) & 0x7FFFFFFF) % buckets.size();
  buckets[index].push_back(std::move(alias));
}

// Visits the entries as Java lists them: the last bucket first.
template <class Visit>
void for_each(Buckets& buckets, Visit visit) {
  for (auto bucket = buckets.rbegin(); bucket != buckets.rend(); ++bucket)
    for (auto alias = bucket->rbegin(); alias != bucket->rend(); ++alias) visit(std::move(*alias));
}

}  // namespace

std::vector<std::string> hashtable_order(const std::vector<std::string>& aliases) {
  Buckets buckets(11);
  std::size_t count = 0;
  for (const std::string& alias : aliases) {
    const auto& bucket = buckets[(hash_of(alias) & 0x7FFFFFFF) % buckets.size()];
    if (std::ranges::find(bucket, alias) != bucket.end()) continue;
    if (count >= buckets.size() * 3 / 4) {
      Buckets larger(2 * buckets.size() + 1);
      for_each(buckets, [&](std::string moved) { put(larger, std::move(moved)); });
      buckets = std::move(larger);
    }
    put(buckets, alias);
    ++count;
  }
  std::vector<std::string> order;
  for_each(buckets, [&](std::string alias) { order.push_back(std::move(alias)); });
  return order;
}

std::vector<std::string> hash_map_order(std::vector<std::string> aliases) {
  std::size_t buckets = 16;
  while (aliases.size() > buckets * 3 / 4) buckets *= 2;
  std::ranges::stable_sort(aliases, {}, [&](const std::string& alias) {
    const std::uint32_t hash = hash_of(alias);
    return (hash ^ hash >> 16) & (buckets - 1);
  });
  return aliases;
}

std::vector<KeyEntry> in_key_manager_order(std::vector<KeyEntry> keys, const std::vector<std::string>& aliases) {
  std::map<std::string, KeyEntry, std::less<>> by_alias;
  for (KeyEntry& key : keys) {
    std::string alias = key.alias;
    by_alias.insert_or_assign(std::move(alias), std::move(key));
  }
  std::vector<std::string> listed;
  std::set<std::string_view> seen;
  for (const std::string& alias : aliases)
    if (by_alias.contains(alias) && seen.insert(alias).second) listed.push_back(alias);
  std::vector<KeyEntry> ordered;
  for (const std::string& alias : hash_map_order(std::move(listed)))
    ordered.push_back(std::move(by_alias.find(alias)->second));
  return ordered;
}

}  // namespace muir::auth
