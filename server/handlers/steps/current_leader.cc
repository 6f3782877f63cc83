#include "server/handlers/steps/current_leader.h"

#include "server/broker/services/broker_services.h"
#include "server/metadata/image/listener_view.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/replica/replica_manager.h"
#include "server/request/services.h"

namespace muir::server {

std::optional<CurrentLeader> find_current_leader(RequestContext& ctx, const Uuid& topic_id, PartitionId index) {
  CurrentLeader current;
  current.image = ctx.services().get<BrokerServices>().replica_manager.newest_image();
  const MetadataImagePtr& published = ctx.services().metadata.image();
  if (!current.image || current.image->last_offset < published->last_offset) current.image = published;
  const TopicImage* const topic = current.image->topics.find(topic_id);
  if (topic == nullptr || !ctx.owns(topic->name)) return std::nullopt;
  current.partition = topic->partition(index);
  if (current.partition == nullptr) return std::nullopt;
  const ListenerView view(*current.image, ctx.session().listener_name);
  current.endpoint = view.alive_endpoint(current.partition->leader);
  return current;
}

}  // namespace muir::server
