package muir.compat;

import static muir.compat.Checks.expect;
import static muir.compat.Checks.expectEqual;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * A new transactional id of one test, with a topic of two partitions and a group that have the same name.  It owns the
 * producers that it creates.
 */
final class TransactionalId implements AutoCloseable {
    static final int TIMEOUT_MS = 600_000;  // Longer than any test.
    private static final long AWAIT_SECONDS_MAX = 60;
    private static final String VERSION_FEATURE = "transaction.version";
    private static final int OFFSET_FETCH_VERSION = 9;  // The last with topic names.

    final String name;
    final List<TopicPartition> partitions;
    private final Target target;
    private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();

    TransactionalId(Target target, String subject) throws Exception {
        this.target = target;
        name = subject + "-" + UUID.randomUUID().toString().substring(0, 8);
        partitions = List.of(new TopicPartition(name, 0), new TopicPartition(name, 1));
        target.create(name, partitions.size(), Map.of());
    }

    /** Sets the feature transaction.version, and blocks until the broker announces it. */
    static void useVersion(Target target, int version) throws Exception {
        Callable<Integer> current = () ->
            (int) target.admin.describeFeatures().featureMetadata().get().finalizedFeatures().get(VERSION_FEATURE).maxVersionLevel();
        int before = current.call();
        if (before != version) {
            var type = version > before ? FeatureUpdate.UpgradeType.UPGRADE : FeatureUpdate.UpgradeType.SAFE_DOWNGRADE;
            var update = Map.of(VERSION_FEATURE, new FeatureUpdate((short) version, type));
            target.admin.updateFeatures(update, new UpdateFeaturesOptions()).all().get();
            awaitEqual(current, version, VERSION_FEATURE);
        }
    }

    static <T> void awaitEqual(Callable<T> seen, T wanted, String what) throws Exception {
        long deadline = System.nanoTime() + AWAIT_SECONDS_MAX * 1_000_000_000L;
        for (T last = seen.call(); !Objects.equals(last, wanted); last = seen.call()) {
            expect(System.nanoTime() < deadline, "%s: wanted %s, saw %s", what, wanted, last);
            Thread.sleep(10);
        }
    }

    /** Returns an initialized producer, which has fenced all earlier ones. */
    KafkaProducer<byte[], byte[]> producer() {
        return producer(TIMEOUT_MS);
    }

    KafkaProducer<byte[], byte[]> producer(int timeoutMs) {
        var producer = target.producer(Map.of("transactional.id", name, "transaction.timeout.ms", "" + timeoutMs,
            "retry.backoff.ms", "10", "linger.ms", "0"));
        producers.add(producer);
        producer.initTransactions();
        return producer;
    }

    /** Begins a transaction with one record in each partition and an offset of the group. */
    void begin(KafkaProducer<byte[], byte[]> producer, String value, long offset) throws Exception {
        producer.beginTransaction();
        send(producer, value);
        producer.sendOffsetsToTransaction(offsets(offset), noMember());
    }

    /** Writes the value to each partition, and blocks until it is acknowledged. */
    void send(KafkaProducer<byte[], byte[]> producer, String value) throws Exception {
        for (TopicPartition partition : partitions) {
            producer.send(new ProducerRecord<>(name, partition.partition(), null, value.getBytes(StandardCharsets.UTF_8))).get();
        }
    }

    Map<TopicPartition, OffsetAndMetadata> offsets(long offset) {
        return Map.of(partitions.get(0), new OffsetAndMetadata(offset));
    }

    /** The group as a consumer sees it that has not joined. */
    ConsumerGroupMetadata noMember() {
        try (var consumer = Reader.consumer(target.bootstrap, Map.of("group.id", name))) {
            return consumer.groupMetadata();
        }
    }

    TransactionDescription describe() throws Exception {
        return target.admin.describeTransactions(List.of(name)).description(name).get();
    }

    /** The producers of partition 0, ordered by their ids. */
    List<ProducerState> producerStates() throws Exception {
        TopicPartition first = partitions.get(0);
        return target.admin.describeProducers(List.of(first)).partitionResult(first).get().activeProducers().stream()
            .sorted(Comparator.comparing(ProducerState::producerId)).toList();
    }

    /** EndTxn responds before the markers are written.  They are written when the state is CompleteCommit or CompleteAbort. */
    void awaitState(TransactionState state) throws Exception {
        awaitEqual(() -> describe().state(), state, "state of " + name);
    }

    /** Expects that a consumer reads exactly these values from each partition. */
    void expectValues(IsolationLevel isolation, String... values) {
        var records = Reader.all(target.bootstrap, partitions, Map.of("isolation.level", isolation.toString()));
        for (TopicPartition partition : partitions) {
            var seen = records.stream().filter(record -> record.partition() == partition.partition())
                .map(record -> new String(record.value(), StandardCharsets.UTF_8)).toList();
            expectEqual(seen, List.of(values), isolation + " from " + partition);
        }
    }

    /** The end of partition 0 by ListOffsets: the last stable offset or the high watermark. */
    long end(IsolationLevel isolation) throws Exception {
        TopicPartition first = partitions.get(0);
        return target.admin.listOffsets(Map.of(first, OffsetSpec.latest()), new ListOffsetsOptions(isolation))
            .partitionResult(first).get().offset();
    }

    /** Expects the group's committed offset (-1 for none), and whether an open transaction has another one pending. */
    void expectOffset(long committed, boolean isPending) throws Exception {
        expectEqual(fetchOffset(false), "" + committed, "offset of " + name);
        expectEqual(fetchOffset(true), isPending ? Errors.UNSTABLE_OFFSET_COMMIT.name() : "" + committed, "stable offset of " + name);
    }

    private String fetchOffset(boolean requireStable) throws Exception {
        target.admin.listConsumerGroupOffsets(name).all().get();  // Blocks until the coordinator is loaded.
        var topic = new OffsetFetchRequestTopics().setName(name).setPartitionIndexes(List.of(0));
        var request = new OffsetFetchRequestData().setRequireStable(requireStable)
            .setGroups(List.of(new OffsetFetchRequestGroup().setGroupId(name).setTopics(List.of(topic))));
        var group = ((OffsetFetchResponseData) RawRequests.call(target.bootstrap, request, OFFSET_FETCH_VERSION).data()).groups().get(0);
        expectEqual(Errors.forCode(group.errorCode()), Errors.NONE, "OffsetFetch of " + name);
        var partition = group.topics().get(0).partitions().get(0);
        return partition.errorCode() == 0 ? "" + partition.committedOffset() : Errors.forCode(partition.errorCode()).name();
    }

    /** Expects that the body throws `type`, or an exception that is caused by it. */
    static void expectThrows(Class<? extends Throwable> type, String what, Checks.Body body) {
        try {
            body.run();
        } catch (Exception thrown) {
            for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
                if (cause.getClass() == type) {
                    return;
                }
            }
            throw new AssertionError(what + ": wanted " + type.getSimpleName() + ", saw " + thrown + ", caused by " + thrown.getCause());
        }
        throw new AssertionError(what + ": wanted " + type.getSimpleName() + ", but it succeeded");
    }

    @Override
    public void close() {
        producers.forEach(producer -> producer.close(Duration.ZERO));
    }
}
