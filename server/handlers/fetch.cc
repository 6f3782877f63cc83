#include <algorithm>

#include "server/broker/services/broker_services.h"
#include "server/errors/handler_errc.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/current_leader.h"
#include "server/handlers/steps/metadata_fetch.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/state/internal_topics.h"
#include "server/replica/fetching/fetcher.h"
#include "server/request/request_audit.h"
#include "server/request/request_measures.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/throttle.h"
#include "server/request/verdicts.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/codec/writer.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server::fetch_handler {
namespace {

using wire::ErrorCode;
using Request = wire::FetchRequest;
using Response = wire::FetchResponse;

constexpr std::int8_t kReadCommitted = 1;
constexpr std::int16_t kFirstVersionWithTopicIds = 13;
constexpr std::int16_t kFirstVersionWithReplicaState = 15;

std::int32_t replica_of(const RequestContext& ctx, const Request& request) {
  return ctx.api_version < kFirstVersionWithReplicaState ? request.replica_id : request.replica_state.replica_id;
}

// A tenant has no followers, and must not get their privileges by claiming to be one.
bool claims_to_follow(RequestContext& ctx, const Request& request) {
  return ctx.session().tenant == nullptr && replica_of(ctx, request) >= 0;
}

// Returns the brokers in the rack of a consumer that it can reach by its listener.
std::shared_ptr<const std::vector<NodeId>> brokers_near(RequestContext& ctx, std::string_view rack) {
  if (rack.empty() || !ctx.services().config.has_rack_aware_reads) return nullptr;
  std::vector<NodeId> near;
  for (const auto& [id, broker] : ctx.image().cluster.brokers())
    if (broker->rack == rack && broker->listener(ctx.session().listener_name) != nullptr) near.push_back(id);
  return std::make_shared<const std::vector<NodeId>>(std::move(near));
}

bool is_for_repair(const Request& request) {
  return request.replica_state.replica_id == kDebuggingConsumer && request.unknown_tagged_fields.find(kRepairFetchTag);
}

// Brokers copy and repair replicas through the inter-broker listener, with CLUSTER_ACTION.
bool is_read_by_staff(RequestContext& ctx, const Request& request) {
  if (!is_staff(ctx)) return false;
  if (ctx.session().listener_name != ctx.services().config.inter_broker_listener_name) return true;
  return replica_of(ctx, request) < 0 &&
         !(is_for_repair(request) && ctx.may_see(auth::Operation::CLUSTER_ACTION, auth::kCluster));
}

FetchReader reader_of(RequestContext& ctx, const Request& request) {
  FetchReader reader;
  const std::int32_t replica = replica_of(ctx, request);
  if (replica >= 0) {
    reader.isolation = FetchIsolation::log_end;
    reader.follower = NodeId{replica};
    reader.follower_epoch = ctx.api_version < kFirstVersionWithReplicaState ? -1 : request.replica_state.replica_epoch;
  } else {
    reader.isolation =
        request.isolation_level == kReadCommitted ? FetchIsolation::txn_committed : FetchIsolation::high_watermark;
    reader.leader_only = ctx.api_version < 11;  // Fetching from followers came with rack_id (KIP-392).
    reader.near = brokers_near(ctx, request.rack_id);
    reader.waits_for_repair = replica != kDebuggingConsumer;
    if (is_for_repair(request) && ctx.may_see(auth::Operation::CLUSTER_ACTION, auth::kCluster))
      reader.isolation = FetchIsolation::log_end;
  }
  return reader;
}

FetchTarget target_of(RequestContext& ctx, std::string_view name, const Uuid& id, std::int32_t partition) {
  FetchTarget target;
  target.partition = PartitionId{partition};
  if (ctx.api_version < kFirstVersionWithTopicIds) {
    target.topic = StoredTopic(name);
    return target;
  }
  target.topic_id = id;
  if (const TopicImage* topic = ctx.find_topic(id)) target.topic = topic->name;
  return target;
}

std::optional<Epoch> given(std::int32_t epoch) {
  if (epoch < 0) return std::nullopt;
  return Epoch{epoch};
}

FetchSessionRequest session_of(RequestContext& ctx, const Request& request) {
  FetchSessionRequest session;
  session.session_id = request.session_id;
  session.session_epoch = request.session_epoch;
  session.uses_topic_ids = ctx.api_version >= kFirstVersionWithTopicIds;
  const Tenant* const tenant = ctx.session().tenant;
  // Only a broker may open a session in the slots of followers.
  session.from_follower =
      claims_to_follow(ctx, request) &&
      (request.session_epoch != kInitialFetchEpoch || ctx.may_see(auth::Operation::CLUSTER_ACTION, auth::kCluster));
  if (tenant != nullptr) session.tenant = tenant->name();
  session.payer = tenant;
  if (request.topics.size() == 1) session.partitions.reserve(request.topics.front().partitions.size());
  for (const auto& topic : request.topics) {
    const FetchTarget of_topic = target_of(ctx, topic.topic, topic.topic_id, 0);
    for (const auto& request_partition : topic.partitions) {
      FetchPartition& partition = session.partitions.emplace_back(of_topic);
      partition.target.partition = PartitionId{request_partition.partition};
      partition.fetch_offset = Offset{request_partition.fetch_offset};
      partition.partition_max_bytes = request_partition.partition_max_bytes;
      partition.log_start_offset = Offset{request_partition.log_start_offset};
      partition.high_watermark = Offset{request_partition.high_watermark};
      partition.current_leader_epoch = given(request_partition.current_leader_epoch);
      partition.last_fetched_epoch = given(request_partition.last_fetched_epoch);
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t partition : topic.partitions) {
      session.forgotten.push_back(target_of(ctx, topic.topic, topic.topic_id, partition));
    }
  }
  return session;
}

// Returns the topic that has the name of the target.  The lookup by id is faster.
const TopicImage* topic_of(const MetadataImage& image, const FetchTarget& target) {
  const TopicImage* const topic = target.topic_id.is_zero() ? nullptr : image.topics.find(target.topic_id);
  return topic != nullptr && topic->name == target.topic ? topic : image.topics.find(target.topic.view());
}

// The topic of the tenants has their secrets.  This stops a mistake such as a mirror, also of a super user.  ACLs stop
// an attacker.
bool is_meant_for_secrets(const RequestContext& ctx, const Request& request) {
  return ctx.client_id.starts_with("broker-") || ctx.client_id.starts_with("muir-link-") ||
         request.unknown_tagged_fields.find(kVerifyingFetchTag);
}

// Checks whether the request may read a partition, and returns the id of its topic.  It is called again as long as the
// request waits, so it uses the newest image.
class Admission {
 public:
  Admission(RequestContext& ctx, bool from_follower, bool gets_secrets)
      : ctx_(&ctx), from_follower_(from_follower), gets_secrets_(from_follower || gets_secrets) {}

  Result<Uuid> operator()(const FetchTarget& target) const {
    if (from_follower_ && !ctx_->may_act_as_node()) {
      return HandlerErrc::topic_authorization_failed;
    }
    if (ctx_->api_version >= kFirstVersionWithTopicIds && target.topic.name.empty())
      return ReplicaErrc::unknown_topic_id;
    if (!from_follower_ && !ctx_->may_access_topic(target.topic)) {
      return HandlerErrc::topic_authorization_failed;
    }
    if (!gets_secrets_ && target.topic == kTenantsTopic) return HandlerErrc::topic_authorization_failed;
    const TopicImage* topic = topic_of(*ctx_->services().metadata.image(), target);
    const auto key = find_partition(topic, target.partition.value);
    if (!key) return ReplicaErrc::unknown_topic_or_partition;
    // A session stores names, and the topic may have been deleted and created again since.
    if (!target.topic_id.is_zero() && target.topic_id != key->topic_id) return ReplicaErrc::inconsistent_topic_id;
    return key->topic_id;
  }

 private:
  RequestContext* ctx_;
  bool from_follower_;
  bool gets_secrets_;
};

Task<void> load_read_verdict(RequestContext& ctx, const FetchTarget& target) {
  const bool is_unknown_id = ctx.api_version >= kFirstVersionWithTopicIds && target.topic.name.empty();
  if (!is_unknown_id) co_await load_topic_verdict(ctx, auth::Operation::READ, target.topic.name);
}

// Uses the same image as the Admission.  `follower` is kNoNode for a consumer.
FetchAccess access_of(RequestContext& ctx, NodeId follower) {
  const MetadataImage& image = *ctx.services().metadata.image();
  const Tenant* const tenant = ctx.session().tenant;
  const BrokerRegistration* const broker = follower == kNoNode ? nullptr : image.cluster.broker(follower);
  return {.connection_id = ctx.session().connection_id,
          .tenant = tenant,
          .is_tenant_active = tenant != nullptr && tenant->is_active(),
          .acl_version = (tenant == nullptr ? image : *tenant->access()).acls.index().version() + verdicts_version(ctx),
          .registered_epoch = broker == nullptr ? -1 : broker->epoch,
          .is_fenced = broker != nullptr && broker->is_fenced};
}

ErrorCode error_code(const RequestContext& ctx, const Error& error) {
  const ErrorCode code = to_wire(error);
  // Clients of these versions do not know KAFKA_STORAGE_ERROR and would not retry.
  if (code == ErrorCode::KAFKA_STORAGE_ERROR && ctx.api_version <= 5) return ErrorCode::NOT_LEADER_OR_FOLLOWER;
  return code;
}

// Sets all fields except the records.
void describe(RequestContext& ctx, const FetchedPartition& fetched, Response& response,
              Response::PartitionData& result) {
  const PartitionRead& read = fetched.read;
  result.partition_index = fetched.target.partition.value;
  result.error_code = error_code(ctx, fetched.error);
  result.high_watermark = read.high_watermark.value;
  result.last_stable_offset = read.last_stable_offset.value;
  result.log_start_offset = read.log_start_offset.value;
  result.preferred_read_replica = read.preferred_read_replica.value;
  if (read.diverging_epoch) {
    result.diverging_epoch.epoch = read.diverging_epoch->epoch.value;
    result.diverging_epoch.end_offset = read.diverging_epoch->end_offset.value;
  }
  // Null means that there was no lookup.  A partition that was refused before the lookup has an empty list.
  result.aborted_transactions = std::nullopt;
  if (read.aborted_transactions) {
    auto& aborted = result.aborted_transactions.emplace();
    for (const auto& transaction : *read.aborted_transactions) {
      aborted.push_back({.producer_id = transaction.producer_id.value, .first_offset = transaction.first_offset.value});
    }
  }
  const bool is_wrong_broker =
      result.error_code == ErrorCode::NOT_LEADER_OR_FOLLOWER || result.error_code == ErrorCode::FENCED_LEADER_EPOCH;
  if (ctx.api_version >= 16 && is_wrong_broker)
    tell_current_leader(ctx, fetched.target.topic_id, result.partition_index, result, response);
}

// Adds one partition of a response to the metrics.  `replica` is negative for a consumer.
void count_fetched(RequestContext& ctx, const FetchedPartition& fetched, NodeId replica) {
  const std::uint64_t bytes = fetched.read.records.size_bytes;
  const ErrorCode error = to_wire(fetched.error);
  const bool has_failed = error == ErrorCode::UNKNOWN_SERVER_ERROR || error == ErrorCode::CORRUPT_MESSAGE;
  const TopicImage* const topic = bytes > 0 || has_failed ? topic_of(ctx.image(), fetched.target) : nullptr;
  if (topic == nullptr) return;
  if (has_failed) return count_event(topic->id, TopicEvent::failed_fetches);
  if (replica.value < 0) return count_event(topic->id, TopicEvent::bytes_out, bytes);
  count_event(Event::replication_bytes_out, bytes);
  const PartitionRegistration* const partition = topic->partition(fetched.target.partition);
  if (partition != nullptr && std::ranges::count(partition->adding_replicas, replica) > 0)
    count_event(Event::reassignment_bytes_out, bytes);
}

// Builds the topics of a response.  Adjacent partitions of one topic share an entry.
class ResponseTopics {
 public:
  ResponseTopics(RequestContext& ctx, Response& response, std::size_t partition_count)
      : ctx_(ctx), response_(response), partition_count_(partition_count) {}

  // Adds a partition.  `slice_of` returns the token for its records.
  template <class SliceOf>
  void add(const FetchedPartition& fetched, const SliceOf& slice_of) {
    const FetchTarget& target = fetched.target;
    if (previous_ == nullptr || previous_->topic_id != target.topic_id || !(previous_->topic == target.topic)) {
      auto& topic = response_.responses.emplace_back();
      topic.topic = ctx_.keep(target.topic.name);
      topic.topic_id = target.topic_id;
      if (previous_ == nullptr) topic.partitions.reserve(partition_count_);  // Most responses have one topic.
    }
    previous_ = &target;
    auto& result = response_.responses.back().partitions.emplace_back();
    describe(ctx_, fetched, response_, result);
    // Errors have empty records, not null ones, which clients treat as a malformed response.
    result.records = wire::Records::of({});
    const storage::FileSlice& records = fetched.read.records;
    if (records.size_bytes > 0) result.records = wire::Records::external(records.size_bytes, slice_of(records));
  }

 private:
  RequestContext& ctx_;
  Response& response_;
  const std::size_t partition_count_;
  const FetchTarget* previous_ = nullptr;
};

// Charges the client's quotas for a response with these partitions.  Counts its size as Kafka does: the whole response
// except its header.  Returns false if the client must get an empty response instead.
Task<bool> ask_quota(RequestContext& ctx, const std::vector<const FetchedPartition*>& partitions) {
  Response response;
  ResponseTopics topics(ctx, response, partitions.size());
  for (const FetchedPartition* fetched : partitions) topics.add(*fetched, [](const auto&) { return 0u; });
  wire::Writer writer;
  const auto encoded = wire::encode(writer, ctx.api_version, response);
  constexpr std::size_t kSizeBytes = 4;
  co_return co_await may_respond_to_fetch(ctx, encoded ? writer.size() + kSizeBytes : 0);
}

// Calls ask_quota() on the shard of the connection, which has the quotas.  The fetch session may be on another shard.
Task<bool> ask_quota_at(RequestContext& ctx, Shard& home, std::vector<const FetchedPartition*> partitions) {
  const auto ask = [&ctx, &partitions] { return ask_quota(ctx, partitions); };
  co_return co_await call(home, ask);
}

}  // namespace

// Fetch (API key 1): reads records of partitions, for consumers and for replicas that follow a leader.
// Versions 4-18; sessions since 7 (KIP-227), topic ids since 13 (KIP-516).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const bool from_follower = replica_of(ctx, request) >= 0;
  if (ctx.measures != nullptr) ctx.measures->is_from_follower = from_follower;
  if (from_follower || ctx.session().is_controller_listener || is_for_repair(request))
    co_await load_cluster_verdict(ctx, auth::Operation::CLUSTER_ACTION);
  if (ctx.session().is_controller_listener) co_return co_await fetch_metadata(ctx, request);
  if (from_follower) ctx.services().get<BrokerServices>().replicas.note_follower_fetch();
  FetchQuery query;
  query.session = session_of(ctx, request);
  query.reader = reader_of(ctx, request);
  query.max_wait = std::chrono::milliseconds(request.max_wait_ms);
  if (claims_to_follow(ctx, request)) ctx.throttle = nullptr;  // Client quotas do not apply to replication.
  query.max_bytes =
      std::min<std::int64_t>({request.max_bytes, ctx.services().config.fetch_max_bytes, fetch_bytes_max(ctx)});
  query.memory_bytes_max = ctx.session().held_records_bytes_max;
  query.min_bytes = std::min<std::int64_t>(request.min_bytes, query.max_bytes);

  query.access = [&ctx, follower = query.reader.follower] { return access_of(ctx, follower); };
  if (ctx.verdicts != nullptr && !from_follower)
    query.before_admission = [&ctx](const FetchTarget& target) { return load_read_verdict(ctx, target); };
  query.payer = CpuAccount::current();
  if (ctx.throttle != nullptr && has_quota_for_fetch(ctx)) {
    query.gate = [&ctx, home = Shard::current()](const auto& partitions) {
      return ask_quota_at(ctx, *home, partitions);
    };
  }

  const TopicNameOf topic_name_of = [&ctx](const Uuid& id) {
    const TopicImage* topic = ctx.services().metadata.image()->topics.find(id);
    return topic != nullptr && ctx.owns(topic->name) ? topic->name : StoredTopic{};
  };
  const auto cancellation = std::make_shared<FetchCancellation>();
  ctx.session().waiting_fetch = cancellation;
  FetchAdmission admission = Admission(ctx, from_follower || (is_for_repair(request) && ctx.may_act_as_node()),
                                       is_meant_for_secrets(ctx, request));
  Fetcher& fetcher = ctx.services().get<BrokerServices>().fetcher;
  ctx.session().affinity.note(fetcher.shard_for(query.session));
  const auto outcome = co_await fetcher.fetch(std::move(query), std::move(admission), topic_name_of, cancellation);
  ctx.session().waiting_fetch = nullptr;
  if (outcome.error == ReplicaErrc::fetch_cancelled) co_return Response{};  // The connection has closed.
  if (ctx.measures != nullptr) ctx.measures->waited = outcome.waited;

  Response response;
  response.error_code = to_wire(outcome.error);
  response.session_id = outcome.session_id;
  ResponseTopics topics(ctx, response, outcome.partitions.size());
  const bool is_audited = is_read_by_staff(ctx, request);
  std::string_view audited;
  for (const FetchedPartition& fetched : outcome.partitions) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (is_audited && fetched.read.records.size_bytes > 0 && audited != fetched.target.topic.name)
      audit_staff_read(ctx, audited = fetched.target.topic.name);
    if (ctx.measures != nullptr) count_fetched(ctx, fetched, NodeId{replica_of(ctx, request)});
    topics.add(fetched, [&ctx](const storage::FileSlice& records) { return ctx.add_slice(records); });
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::fetch_handler
