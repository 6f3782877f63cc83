#pragma once

#include <cstdint>
#include <map>

#include "server/metadata/image/metadata_image.h"

// The retention that each broker applies to a topic, as far as the metadata knows it (docs/internals/undelete.md).
namespace muir::server {

struct BrokerConfig;

// A limit of -1 removes nothing.
struct Retention {
  std::int64_t ms = -1;
  std::int64_t bytes = -1;

  // Returns whether one of the limits removes records that `other` keeps.
  bool is_below(const Retention& other) const { return at_least(other) != *this; }
  Retention at_least(const Retention& other) const;
  bool operator==(const Retention&) const = default;
};

// `defaults` are the values of retention.ms, retention.bytes and cleanup.policy that topics inherit from one broker.
Retention retention_of(const DynamicConfigs& own, const DynamicConfigs& defaults);
bool is_compacted(const DynamicConfigs& own, const DynamicConfigs& defaults);

// Returns the defaults that a broker's file gives, under any synonym.
DynamicConfigs defaults_of_file(const BrokerConfig& file);
// Returns the defaults after the dynamic settings of the cluster and of one broker have overridden those of its file.
DynamicConfigs overridden_defaults(DynamicConfigs of_file, const DynamicConfigs& cluster, const DynamicConfigs& broker);
// Returns defaults that keep whatever one of the two keeps.
DynamicConfigs higher_defaults(const DynamicConfigs& one, const DynamicConfigs& other);

// Each broker reports the defaults of its file, if the cluster has protections or keeps what is deleted.
ConfigResource file_defaults_resource(NodeId broker);
// While this has the former defaults of a broker, it still applies them: some of its topics have no note yet.
ConfigResource former_defaults_resource(NodeId broker);

}  // namespace muir::server
