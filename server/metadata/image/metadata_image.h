#pragma once

#include <memory>
#include <vector>

#include "server/metadata/image/acls_image.h"
#include "server/metadata/image/client_quotas_image.h"
#include "server/metadata/image/cluster_image.h"
#include "server/metadata/image/configurations_image.h"
#include "server/metadata/image/delegation_tokens_image.h"
#include "server/metadata/image/features_image.h"
#include "server/metadata/image/metadata_changes.h"
#include "server/metadata/image/scram_image.h"
#include "server/metadata/image/topics_image.h"
#include "wire/base/bytes.h"
#include "wire/base/clock.h"
#include "wire/base/ids.h"
#include "wire/base/result.h"

namespace muir::server {

// The state of the cluster after applying the metadata log up to an offset.  It is a value: copying it costs a few
// references, and two versions share every bucket in which they agree, so that publishing a change to one of ten
// thousand topics copies some dozens of pointers.  It has no views of records.  Published as a MetadataImagePtr, which
// any thread may read.
struct MetadataImage {
  MetadataImage();
  MetadataImage(const MetadataImage& other);
  MetadataImage(MetadataImage&& other) noexcept;
  MetadataImage& operator=(const MetadataImage& other);
  MetadataImage& operator=(MetadataImage&& other) noexcept;
  ~MetadataImage();

  // Offset and quorum epoch of the last applied record; kNoOffset if there was none.
  Offset last_offset = kNoOffset;
  Epoch last_epoch = kNoEpoch;
  std::int64_t last_timestamp_ms = kNoTimestamp;  // When the batch of that record was appended.

  FeaturesImage features;
  ClusterImage cluster;
  TopicsImage topics;
  ConfigurationsImage configs;
  ClientQuotasImage client_quotas;
  std::int64_t next_producer_id = -1;  // The first id after all allocated blocks; -1 before the first block.
  AclsImage acls;
  ScramImage scram;
  DelegationTokensImage delegation_tokens;

  // Applies one record, given as a whole frame of the log.  The MetadataLoader handles metadata transactions: their
  // three records change nothing here.  Fails with a MetadataErrc; the node must then stop, because its metadata would
  // be wrong.
  Result<> apply(ByteView frame, MetadataChanges& changes);

  // Returns the cluster as records, in Kafka's order for snapshots: features first, because they determine how to read
  // the rest.  Applied to an empty image, they yield this one, except for offset, epoch and timestamp.
  std::vector<OwnedBytes> to_records() const;

  // Returns whether both describe the same cluster, regardless of their offsets.
  bool is_same_cluster(const MetadataImage& other) const;
};

using MetadataImagePtr = std::shared_ptr<const MetadataImage>;

// The results point into the image, and are ordered by name.
std::vector<const TopicImage*> topics_with_prefix(const MetadataImage& image, std::string_view prefix);

// Returns whether the topic overrides `key` with `value`, which is in lower case.
bool has_topic_setting(const MetadataImage& image, const std::string& topic, std::string_view key,
                       std::string_view value = "true");

}  // namespace muir::server
