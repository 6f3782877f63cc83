#pragma once

#include <map>
#include <memory>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/timed_calls.h"
#include "server/metadata/links/link_messages.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "server/request/services.h"
#include "server/transport/node_client_pool.h"

namespace muir::server {

class ImportServer;
class KeptLogCalls;
class LinkCopiers;
class LinkDrivers;
class MetadataPublisher;

// A broker's part in the links that lead into its cluster.  It passes each call to the part that serves its verb, and
// connects those parts to the controller and to the other brokers.  Owner: the BrokerServer, on the first shard.
class Links final : public LinkContext, public MetadataSubscriber {
 public:
  // `services` outlives all tasks.  `dialer` reaches the other brokers.
  Links(const Services& services, NodeDialer dialer);
  ~Links();

  void start();        // Once the broker is unfenced.
  void stop();         // Ends all waits.  May be repeated.
  Task<void> close();  // Stops, and waits for the tasks.

  // The caller is authorized for the verb.
  Task<LinkReply> serve(LinkCall call);
  // Waits until image() has the records below `metadata_end`.
  Task<LinkResult<>> catch_up(std::int64_t metadata_end, Instant deadline);

  // Tells the controller the retention of this broker's file, if protections or notes depend on it.
  Task<void> report_defaults();

  // Returns the links that this broker drives, without their topics.
  std::vector<LinkStatus> statuses() const;

  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  MetadataImagePtr image() const override;
  const BrokerConfig& config() const override { return services_.config; }
  const std::string& cluster_id() const override { return services_.cluster_id; }
  const Services& services() const override { return services_; }
  BrokerServices& broker() const override;
  ControllerChannel& controller() const override;
  TenantStore* tenants() const override;
  Shard& shard() const override { return *services_.shards.front(); }
  Pool& pool() const override { return services_.pool; }
  Task<LinkResult<>> change(LinkChange change) override;
  Task<LinkReply> call(NodeId broker, LinkCall call, std::chrono::milliseconds timeout) override;

 private:
  bool has_unreported_defaults(const MetadataImage& image) const;
  Task<void> send_defaults();
  Task<void> announce(std::int64_t metadata_end);
  Task<LinkResult<LinkChangeOutcome>> decide(const LinkChange& change);
  Task<LinkReply> ask_controller(LinkCall call, Instant deadline);
  Task<LinkReply> ask_broker(NodeId broker, LinkCall call, std::chrono::milliseconds timeout);

  const Services& services_;
  MetadataPublisher& publisher_;
  const NodeDialer dialer_;
  const DynamicConfigs file_defaults_;
  const bool keeps_deletions_ = services_.config.number("muir.undelete.retention.ms") > 0;
  Instant next_report_;
  std::map<NodeId, NodeClientPool> connections_;
  TimedCalls calls_;
  TaskGroup tasks_;
  bool has_started_ = false;
  std::int64_t announced_end_ = 0;  // The drivers know the metadata below this offset.
  std::unique_ptr<LinkCopiers> copiers_;
  std::unique_ptr<ImportServer> imports_;
  std::unique_ptr<LinkDrivers> drivers_;
  std::unique_ptr<KeptLogCalls> kept_logs_;
};

}  // namespace muir::server
