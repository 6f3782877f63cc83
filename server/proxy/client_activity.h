#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "server/metadata/links/link_messages.h"
#include "wire/base/clock.h"

namespace muir::server {

// What the clients of a listener use and write, as the driver of its link needs to know.  Pure.  Owner: a SwitchGate.
class ClientActivity {
 public:
  static constexpr std::size_t kUseBytesMax = 4 << 20;
  static constexpr std::size_t kPartitionsMax = 100'000;
  static constexpr std::size_t kRangesMax = 100'000;  // Beyond it, partitions count as uncertain.
  static constexpr std::chrono::minutes kUseLifetime{10};
  static constexpr std::chrono::minutes kUncertaintyLifetime{2};

  // A use does not expire while a connection has its lease.
  using Lease = std::shared_ptr<Instant>;

  // Returns null beyond the limit.
  Lease add_use(const ClientUse& use, Instant now);
  // `offsets` is missing if the broker may have stored records without telling where.
  void add_write(const std::string& topic, std::int32_t partition, std::optional<WrittenRange> offsets, Instant now);
  void name_topic(const Uuid& id, std::string_view name);
  void clear_offsets();

  void expire(Instant now);
  // Returns a number that changes with the set of uses.
  std::uint64_t version() const { return version_; }

  // Adds to the lists that `poll` is to have.  name_topics() of each shard follows.
  void describe(ProxyPoll& poll, bool lists_writes, Instant now) const;
  void name_topics(ProxyPoll& poll) const;

 private:
  using Partition = std::pair<std::string, std::int32_t>;

  std::map<ClientUse, Lease> uses_;
  std::map<Partition, WrittenRanges> offsets_;
  std::map<Partition, Instant> uncertain_;
  std::map<Uuid, std::string> topic_names_;
  std::size_t use_bytes_ = 0;
  std::size_t range_count_ = 0;
  std::uint64_t version_ = 0;
  Instant incomplete_until_ = Instant::min();
};

}  // namespace muir::server
