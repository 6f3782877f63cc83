#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "server/metadata/image/metadata_version.h"
#include "wire/base/result.h"
#include "wire/schema/feature_level_record.h"

namespace muir::server {

struct MetadataChanges;

// The finalized feature levels of the cluster (KIP-584), except kraft.version, which is in a control record.
class FeaturesImage {
 public:
  // Absent before the first records of a cluster.
  std::optional<FeatureLevel> metadata_version() const { return metadata_version_; }

  // Returns 0, which means "off", for a feature that was never finalized.
  FeatureLevel level_of(std::string_view feature) const;

  // Returns every feature above level 0 except metadata.version, by name.
  const std::map<std::string, FeatureLevel, std::less<>>& finalized() const { return finalized_; }

  bool is_elr_enabled() const { return level_of(kElrFeature) >= 1; }

  // Returns the options for writing records of this cluster.
  RecordOptions record_options() const;

  // Fails with MetadataErrc::unsupported_version for a metadata.version that this node does not support.
  Result<> apply(const wire::FeatureLevelRecord& record, MetadataChanges& changes);

  bool operator==(const FeaturesImage&) const = default;

 private:
  std::optional<FeatureLevel> metadata_version_;
  std::map<std::string, FeatureLevel, std::less<>> finalized_;
};

}  // namespace muir::server
