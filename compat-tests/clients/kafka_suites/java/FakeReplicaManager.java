package muir.suites;

import java.io.File;
import java.io.IOException;
import java.util.*;
import java.util.stream.Collectors;
import muir.suites.Dispatcher.Fake;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.HostedPartition;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;

/** Replaces a broker's ReplicaManager and LogManager. It reads the broker's directories and metadata, and sends requests. */
@SuppressWarnings("unused")
record FakeReplicaManager(Node node) implements Fake {
    Fake logManager() { return this; }
    int localBrokerId() { return node.id; }
    Fake metadataCache() { return node.metadata.cache(); }
    List<File> liveLogDirs() { return node.config.logDirs().stream().map(d -> new File(d).getAbsoluteFile()).toList(); }
    Optional<Log> getLog(TopicPartition tp) { return getLog(tp, false); }
    Optional<Log> localLog(TopicPartition tp) { return getLog(tp, false); }
    Optional<Log> futureLog(TopicPartition tp) { return getLog(tp, true); }
    boolean futureLogExists(TopicPartition tp) { return getLog(tp, true).isPresent(); }
    Log localLogOrException(TopicPartition tp) { return getLog(tp).orElseThrow(() -> new NotLeaderOrFollowerException("no log of " + tp)); }
    Partition getPartitionOrException(TopicPartition tp) throws IOException {
        return onlinePartition(tp).orElseThrow(() -> new NotLeaderOrFollowerException("no replica of " + tp));
    }
    Optional<Object> getLogConfig(TopicPartition tp) throws IOException {
        return getLog(tp).isEmpty() ? Optional.empty() : Optional.of(localLogOrException(tp).config());
    }

    Optional<Log> getLog(TopicPartition tp, boolean future) {
        for (File dir : liveLogDirs())
            for (String name : Objects.requireNonNullElse(dir.list(), new String[0]))
                if (future ? name.startsWith(tp + ".") && name.endsWith("-future") : name.equals(tp.toString()))
                    return Optional.of(new Log(node, tp, new File(dir, name)));
        return Optional.empty();
    }

    Object getPartition(TopicPartition tp) throws IOException {
        return onlinePartition(tp)
            .<Object>map(p -> new HostedPartition.Online<>(Dispatcher.convert(kafka.cluster.Partition.class, p)))
            .orElse(new HostedPartition.None<>());
    }

    Object producerStateManagerConfig() throws IOException {
        var config = node.currentConfig();
        return new ProducerStateManagerConfig(
            config.getInt("producer.id.expiration.ms"), config.getBoolean("transaction.partition.verification.enable"));
    }

    Fake cleaner() {
        return new Fake() {
            boolean awaitCleaned(TopicPartition tp, long offset, long ms) throws Exception {
                File file = new File(localLogOrException(tp).parentDir(), "cleaner-offset-checkpoint");
                for (long end = System.currentTimeMillis() + ms; System.currentTimeMillis() < end; Thread.sleep(100))
                    if (file.exists() && new OffsetCheckpointFile(file, null).read().getOrDefault(tp, -1L) >= offset) return true;
                return false;
            }
        };
    }

    Optional<Partition> onlinePartition(TopicPartition tp) throws IOException {
        Partition p = new Partition(this, tp);
        return p.state() != null && org.apache.kafka.metadata.Replicas.contains(p.state().replicas, node.id) && getLog(tp).isPresent()
            ? Optional.of(p)
            : Optional.empty();
    }

    record Partition(FakeReplicaManager broker, TopicPartition topicPartition) implements Fake {
        PartitionRegistration state() throws IOException {
            var topic = broker.node.metadata.image().topics().getTopic(topicPartition.topic());
            return topic == null ? null : topic.partitions().get(topicPartition.partition());
        }

        boolean isLeader() throws IOException { return state() != null && state().leader == broker.node.id; }
        Optional<Integer> leaderIdIfLocal() throws IOException { return isLeader() ? Optional.of(broker.node.id) : Optional.empty(); }
        int getLeaderEpoch() throws IOException { return state().leaderEpoch; }
        Optional<Integer> leaderReplicaIdOpt() throws IOException { return Optional.of(state().leader).filter(id -> id >= 0); }
        Set<Integer> inSyncReplicaIds() throws IOException { return Arrays.stream(state().isr).boxed().collect(Collectors.toSet()); }
        Optional<Log> log() { return broker.getLog(topicPartition); }
        Optional<Log> futureLog() { return broker.getLog(topicPartition, true); }
        Optional<Log> leaderLogIfLocal() throws IOException { return isLeader() ? log() : Optional.empty(); }
        Log localLogOrException() { return broker.localLogOrException(topicPartition); }
    }

    record Log(Node node, TopicPartition topicPartition, File dir) implements Fake {
        String parentDir() { return dir.getParent(); }
        File parentDirFile() { return dir.getParentFile(); }
        long size() { return segments().stream().mapToLong(File::length).sum(); }
        int numberOfSegments() { return segments().size(); }
        long logStartOffset() throws IOException {
            return offset(ListOffsetsRequest.DEBUGGING_REPLICA_ID, ListOffsetsRequest.EARLIEST_TIMESTAMP);
        }
        long localLogStartOffset() throws IOException {
            return offset(ListOffsetsRequest.DEBUGGING_REPLICA_ID, ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP);
        }
        long highWatermark() throws IOException {
            return new Partition(new FakeReplicaManager(node), topicPartition).isLeader() ? leaderHighWatermark() : checkpointedWatermark();
        }

        private long checkpointedWatermark() throws IOException {
            return new OffsetCheckpointFile(new File(dir.getParent(), "replication-offset-checkpoint"), null)
                .read()
                .getOrDefault(topicPartition, 0L);
        }

        private long leaderHighWatermark() throws IOException {
            return offset(ListOffsetsRequest.CONSUMER_REPLICA_ID, ListOffsetsRequest.LATEST_TIMESTAMP);
        }

        long logEndOffset() throws IOException {
            List<File> all = segments();
            if (all.isEmpty()) return 0;
            File last = all.get(all.size() - 1);
            return NodeMetadata.batches(last.toPath(), 0)
                .stream()
                .mapToLong(b -> b.nextOffset())
                .max()
                .orElse(Long.parseLong(last.getName().substring(0, 20)));
        }

        Fake producerStateManager() {
            return new Fake() {
                Map<Long, Object> activeProducers() throws IOException {
                    var data = new DescribeProducersRequestData();
                    data.topics().add(new DescribeProducersRequestData.TopicRequest()
                            .setName(topicPartition.topic())
                            .setPartitionIndexes(List.of(topicPartition.partition())));
                    Map<Long, Object> all = new HashMap<>();
                    for (var p : node.<DescribeProducersResponse>send(true, new DescribeProducersRequest.Builder(data).build())
                             .data()
                             .topics()
                             .get(0)
                             .partitions()
                             .get(0)
                             .activeProducers()) {
                        all.put(p.producerId(), Dispatcher.convert(ProducerStateEntry.class, new Fake() {
                            long producerId() { return p.producerId(); }
                            short producerEpoch() { return (short) p.producerEpoch(); }
                        }));
                    }
                    return all;
                }
            };
        }

        /** No request rolls a log. So this stops the broker, adds an empty segment, and starts the broker again. */
        Object roll() throws Exception {
            boolean controller = node.isController;
            node.run(false, false);
            new File(dir, String.format("%020d.log", logEndOffset())).createNewFile();
            node.run(true, controller);
            return null;
        }

        LogConfig config() throws IOException {
            DescribeConfigsResponse response = node.send(true,
                new DescribeConfigsRequest
                    .Builder(new DescribeConfigsRequestData().setResources(List.of(new DescribeConfigsRequestData.DescribeConfigsResource()
                            .setResourceType(ConfigResource.Type.TOPIC.id())
                            .setResourceName(topicPartition.topic())
                            .setConfigurationKeys(null))))
                    .build());
            Map<String, String> values = new HashMap<>();
            response.data().results().get(0).configs().forEach(c -> {
                if (c.value() != null) values.put(c.name(), c.value());
            });
            return new LogConfig(values);
        }

        private List<File> segments() {
            return Arrays.stream(Objects.requireNonNullElse(dir.listFiles((d, name) -> name.endsWith(".log")), new File[0]))
                .sorted()
                .toList();
        }

        private long offset(int replica, long which) throws IOException {
            var builder = ListOffsetsRequest.Builder.forReplica((short) 8, replica)
                              .setTargetTimes(List.of(new ListOffsetsRequestData.ListOffsetsTopic()
                                      .setName(topicPartition.topic())
                                      .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition()
                                              .setPartitionIndex(topicPartition.partition())
                                              .setTimestamp(which)))));
            var partition = node.<ListOffsetsResponse>send(true, builder.build((short) 8)).topics().get(0).partitions().get(0);
            if (partition.errorCode() != 0)
                throw new UnsupportedTest("reads an offset for which ListOffsets fails: " + Errors.forCode(partition.errorCode()));
            return partition.offset();
        }
    }
}
