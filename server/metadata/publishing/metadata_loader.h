#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "server/metadata/image/metadata_changes.h"
#include "server/metadata/image/metadata_image.h"
#include "wire/base/bytes.h"
#include "wire/base/ids.h"
#include "wire/base/result.h"

namespace muir::server {

// One committed batch of the metadata log; the frames are views into it.
struct MetadataBatch {
  Offset base_offset;
  Epoch epoch;
  std::int64_t timestamp_ms = 0;
  std::span<const ByteView> records;  // The values, in offset order without gaps.
};

// Builds images from committed batches.  A metadata transaction (KIP-868) becomes visible as a whole or not at all:
// between its Begin and End records, subscribers keep the image from before.  Owner: the thread that reads the metadata
// log.
class MetadataLoader {
 public:
  // Called with each new image and its changes since the previous one.
  using Publish = std::function<void(MetadataImagePtr image, const MetadataChanges& changes)>;

  explicit MetadataLoader(Publish publish);

  // load() applies a committed batch, and flush() publishes all applied batches.  A Begin record publishes what
  // precedes it.  load() fails with a MetadataErrc: the process must stop.
  Result<> load(const MetadataBatch& batch);
  void flush();

  // Replaces the image by a snapshot that ends before `end_offset`, with its records in order, and publishes it.
  Result<> load_snapshot(Offset end_offset, Epoch epoch, std::int64_t timestamp_ms, std::span<const ByteView> records);

  // Returns the last published image; never null.
  const MetadataImagePtr& image() const { return published_; }
  bool is_in_transaction() const { return before_transaction_.has_value(); }

 private:
  struct Progress {
    MetadataImage image;
    MetadataChanges changes;
  };

  Result<> apply(ByteView frame);

  Publish publish_;
  MetadataImagePtr published_;
  Progress now_;
  std::optional<Progress> before_transaction_;
};

}  // namespace muir::server
