#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "server/client/connection/cluster_connection.h"
#include "server/proxy/tenants/name_owner.h"
#include "wire/base/uuid.h"

namespace muir::server {

// The topic in which the proxies of one upstream cluster record the owners of the names of tenants.  Its calls block.
// Owner: a TenantKeeper.
class OwnerTopic {
 public:
  static constexpr std::size_t kNamesMax = 1'000'000;

  explicit OwnerTopic(std::string name) : name_(std::move(name)) {}

  const std::string& name() const { return name_; }
  const std::map<std::string, NameOwner, std::less<>>& owners() const { return owners_; }
  const NameOwner* find(std::string_view tenant) const;
  // Returns a number that grows when the owners change.
  std::uint64_t changes() const { return changes_; }

  // Reads the new records.  Creates the topic if it does not exist.
  operations::OperationResult<> read(operations::ClusterConnection& cluster);

  // Returns whether the last read() has failed because the cluster does not let the proxy have the topic.
  bool is_forbidden() const { return is_forbidden_; }

  // Appends the records, after a read() that has succeeded.  They count after the next read().
  operations::OperationResult<> write(operations::ClusterConnection& cluster, std::span<const NameOwner> records);

 private:
  operations::OperationResult<> create(operations::ClusterConnection& cluster);
  operations::OperationResult<> find_leader(operations::ClusterConnection& cluster);
  operations::OperationResult<> fetch(operations::ClusterConnection& cluster);
  void restart();

  const std::string name_;
  std::map<std::string, NameOwner, std::less<>> owners_;
  std::uint64_t changes_ = 0;
  Uuid id_;
  std::string leader_;  // Its address.  Empty after a failure.
  std::int64_t position_ = 0;
  std::int64_t end_ = 0;
  bool is_forbidden_ = false;
};

}  // namespace muir::server
