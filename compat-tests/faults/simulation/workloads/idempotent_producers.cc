#include <deque>
#include <set>

#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/workloads/idempotent_producer.h"
#include "compat-tests/faults/simulation/workloads/listed_offsets.h"
#include "compat-tests/faults/simulation/workloads/live_reader.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "server/metadata/links/link_change.h"

namespace muir::simulation {
namespace {

// Idempotent producers, one plain producer and two consumers of one topic.  Each record is in the log once, in order.
class IdempotentProducersWorkload final : public Workload {
 public:
  IdempotentProducersWorkload(const WorkloadContext& context, Random random, const char* topic, std::int16_t replicas)
      : context_(context),
        replicas_(replicas),
        random_(random),
        client_(new_client()),
        plain_producer_(new_client()),
        topic_(new_topic_history(topic, random_.between(1, 4))) {
    int fetch_version_min = 4;
    for (int number = random_.between(3, 4); number > 0; --number) {
      const auto codec = static_cast<wire::CompressionType>(random_.percent(50) ? 0 : random_.between(1, 4));
      if (codec == wire::CompressionType::zstd) fetch_version_min = 10;
      producers_.emplace_back(new_client(), topic_, fmt::format("producer-{}", number), codec);
    }
    for (const bool uses_sessions : {false, true})
      readers_.emplace_back(
          new_client(), topic_,
          LiveReader::Options{
              .uses_sessions = uses_sessions, .version_min = fetch_version_min, .racks = context.racks});
    for (PartitionHistory& history : topic_) {
      listed_.emplace_back(history).is_from_copy = [&link = context.link](std::int32_t epoch) {
        return link && link->is_committed() && epoch < server::LinkChange::kReleaseEpochs;
      };
    }
  }

  void prepare() override {
    Settings settings;
    if (random_.percent(50)) settings["segment.ms"] = random_.one_of({"2000", "10000"});
    if (random_.percent(50)) settings["index.interval.bytes"] = "200";
    if (random_.percent(15)) settings["flush.messages"] = "1";
    if (random_.percent(15)) settings["compression.type"] = random_.one_of({"uncompressed", "snappy", "lz4"});
    if (random_.percent(15)) settings["message.timestamp.type"] = "LogAppendTime";
    const std::string& name = topic_.front().name().topic;
    const auto partitions = static_cast<std::int32_t>(topic_.size());
    if (replicas_ > 0)
      client_.insist("create " + name, [&] { return client_.try_create_topic(name, partitions, settings, replicas_); });
    client_.create_topic(name, partitions, context_.with_tiering(settings));
    for (IdempotentProducer& producer : producers_) {
      producer.client().insist("get a producer id", [&] { return producer.initialize(); });
      add_producer_id(producer.id());
    }
  }

  void run() override {
    RepeatedSteps steps(context_);
    for (IdempotentProducer& producer : producers_) {
      // The first producer is slow, so that a new leader knows it only from the log or from a snapshot.
      const Duration pause_max = &producer == &producers_.front() ? 3000ms : 500ms;
      steps.add(producer.client(), pause_max, [&producer] { return producer.step(); });
    }
    for (LiveReader& reader : readers_) steps.add(reader.client(), 500ms, [&reader] { return reader.poll(); });
    steps.add(plain_producer_, 1s, [this] { return produce_plain_records(); });
    steps.add(client_, 800ms, [this] { return inspect(); });
  }

  std::string verify() override {
    for (IdempotentProducer& producer : producers_) producer.finish();
    std::size_t records = 0;
    for (std::size_t index = 0; index < topic_.size(); ++index) {
      const LogRange log = topic_[index].verify(client_);
      check_starts_at_zero(topic_[index], log);
      listed_[index].verify(client_, log);
      records += log.records.size();
    }
    for (LiveReader& reader : readers_) reader.catch_up();
    return fmt::format("records={}", records);
  }

 private:
  ClusterClient new_client() { return {context_.bootstrap, Random(random_.next())}; }

  bool produce_plain_records() {
    PartitionHistory& history = plain_producer_.random().pick(topic_);
    return produce_with_history(plain_producer_, history, history.new_records("plain", plain_producer_.random()));
  }

  bool inspect() {
    ListedOffsets& listed = random_.pick(listed_);
    if (random_.percent(70)) return listed.list_end(client_);
    if (random_.percent(60)) return listed.search_recent_time(client_);
    const auto id = request_producer_id(client_);
    if (id) add_producer_id(*id);
    return id.has_value();
  }

  void add_producer_id(std::int64_t id) {
    if (!producer_ids_.insert(id).second) violation("producer id was granted twice", std::to_string(id));
  }

  const WorkloadContext& context_;
  const std::int16_t replicas_;  // -1 is the default.
  Random random_;
  ClusterClient client_;
  ClusterClient plain_producer_;
  TopicHistory topic_;
  std::deque<IdempotentProducer> producers_;
  std::deque<LiveReader> readers_;
  std::deque<ListedOffsets> listed_;
  std::set<std::int64_t> producer_ids_;
};

}  // namespace

WorkloadPtr idempotent_producers(const WorkloadContext& context, Random random) {
  return std::make_unique<IdempotentProducersWorkload>(context, random, "idempotent", -1);
}

WorkloadPtr single_replicas(const WorkloadContext& context, Random random) {
  return std::make_unique<IdempotentProducersWorkload>(context, random, "single", 1);
}

}  // namespace muir::simulation
