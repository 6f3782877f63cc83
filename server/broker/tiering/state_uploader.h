#pragma once

#include <map>

#include "server/broker/client/internal_client.h"
#include "server/broker/tiering/piece_uploader.h"
#include "server/broker/tiering/tiering_context.h"

namespace muir::server {

// Uploads what a restore needs beside the segments (server/metadata/tiering/cluster-objects.md).  Each broker uploads
// the ends of its logs and the offsets of its groups.  The leader of the first partition of __remote_log_metadata
// uploads topics, settings, ACLs, users and tenants.  Owner: the Tiering, on the first shard.
class StateUploader {
 public:
  StateUploader(TieringContext& context, const NodeDialer& dialer)
      : context_(context), client_(context.make_client(dialer)) {}

  Task<void> upload_if_due();
  void note_deletion(const Uuid& topic_id) { pieces_.note_deletion(topic_id); }
  void close() { client_.close(); }

 private:
  Task<void> upload_cluster(MetadataImagePtr image);
  Task<void> upload_secrets(MetadataImagePtr image);
  Task<void> upload_log_ends();
  Task<void> upload_offsets(PartitionKey key, Epoch leader_epoch);
  // Does nothing if it has uploaded the same entries in this leader epoch.
  Task<void> upload(std::string name, const StateEntries& entries, Epoch leader_epoch,
                    const storage::ChunkKey* key = nullptr);

  TieringContext& context_;
  InternalClient client_;
  PieceUploader pieces_{context_};
  Instant due_at_{};
  std::string problem_;
  std::map<std::string, std::pair<Epoch, std::size_t>> uploaded_;  // With a hash of the content.
  std::size_t rounds_ = 0;
  Pool pool_{1, Pool::Standing::background};
};

}  // namespace muir::server
