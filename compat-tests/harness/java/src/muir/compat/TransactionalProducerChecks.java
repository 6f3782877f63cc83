package muir.compat;

import static muir.compat.Checks.expect;
import static muir.compat.Checks.expectEqual;
import static muir.compat.TransactionalId.expectThrows;
import static org.apache.kafka.clients.admin.TransactionState.COMPLETE_ABORT;
import static org.apache.kafka.clients.admin.TransactionState.COMPLETE_COMMIT;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.ProducerFencedException;

/** The transactional Java producer with one value of transaction.version: commit, abort, fencing, time-out, offsets. */
final class TransactionalProducerChecks {
    /** A check on a transactional id of its own. */
    interface Body {
        void run(TransactionalId id) throws Exception;
    }

    private static final int SHORT_TIMEOUT_MS = 1000;

    private final Target target;
    private final int version;

    TransactionalProducerChecks(Target target, int version) {
        this.target = target;
        this.version = version;
    }

    static Checks.Body withNewId(Target target, int version, Body body) {
        return () -> {
            TransactionalId.useVersion(target, version);
            try (var id = new TransactionalId(target, "transactional")) {
                body.run(id);
            }
        };
    }

    void addTo(Checks checks) {
        add(checks, "a commit makes records and offsets visible", this::commit);
        add(checks, "an abort drops records and offsets", this::abort);
        add(checks, "an open transaction holds back later records", this::holdBack);
        add(checks, "transactions follow each other without a pause", this::backToBack);
        add(checks, "a new producer fences the commit of the old one", this::fenceCommit);
        add(checks, "a new producer fences the records of the old one", this::fenceRecords);
        add(checks, "a new producer fences the offsets of the old one", this::fenceOffsets);
        add(checks, "the coordinator aborts a transaction that times out", this::timeOut);
        add(checks, "a time-out above the maximum is refused", this::longTimeout);
        add(checks, "offsets of an earlier generation are refused", this::staleGeneration);
    }

    private void add(Checks checks, String name, Body body) {
        checks.add("producer, version " + version + ": " + name, withNewId(target, version, body));
    }

    private void commit(TransactionalId id) throws Exception {
        var producer = id.producer();
        id.begin(producer, "a", 7);
        id.expectValues(READ_UNCOMMITTED, "a");
        id.expectValues(READ_COMMITTED);
        id.expectOffset(-1, true);
        producer.commitTransaction();
        id.awaitState(COMPLETE_COMMIT);
        id.expectValues(READ_COMMITTED, "a");
        id.expectOffset(7, false);
        expectEqual(id.end(READ_COMMITTED), 2L, "last stable offset after one record and one marker");
        expectEqual(id.describe().producerEpoch(), version == 2 ? 1 : 0, "producer epoch");
    }

    private void abort(TransactionalId id) throws Exception {
        var producer = id.producer();
        id.begin(producer, "a", 7);
        producer.commitTransaction();
        id.begin(producer, "b", 8);
        id.expectOffset(7, true);
        producer.abortTransaction();
        id.awaitState(COMPLETE_ABORT);
        id.expectValues(READ_UNCOMMITTED, "a", "b");
        id.expectValues(READ_COMMITTED, "a");
        id.expectOffset(7, false);
        expectEqual(id.end(READ_COMMITTED), 4L, "last stable offset after two records and two markers");
    }

    private void holdBack(TransactionalId id) throws Exception {
        try (var plain = target.producer(Map.of())) {
            var producer = id.producer();
            id.send(plain, "before");
            id.begin(producer, "open", 1);
            id.send(plain, "after");
            expectEqual(List.of(id.end(READ_COMMITTED), id.end(READ_UNCOMMITTED)), List.of(1L, 3L), "last stable offset, high watermark");
            id.expectValues(READ_COMMITTED, "before");
            producer.abortTransaction();
            id.awaitState(COMPLETE_ABORT);
            id.expectValues(READ_COMMITTED, "before", "after");
        }
    }

    private void backToBack(TransactionalId id) throws Exception {
        var producer = id.producer();
        for (int number = 0; number <= 9; number++) {
            id.begin(producer, "" + number, number);
            if (number % 3 == 0) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
        }
        id.awaitState(COMPLETE_COMMIT);
        producer.beginTransaction();
        producer.commitTransaction();  // An empty transaction changes nothing.
        id.expectValues(READ_COMMITTED, "0", "3", "6", "9");
        id.expectOffset(9, false);
        expectEqual(id.end(READ_COMMITTED), 20L, "last stable offset after ten records and ten markers");
    }

    private void fenceCommit(TransactionalId id) throws Exception {
        var old = id.producer();
        id.begin(old, "old", 1);
        long producerId = id.describe().producerId();
        var successor = id.producer();
        id.expectOffset(-1, false);
        id.begin(successor, "new", 2);
        expectThrows(ProducerFencedException.class, "commit", old::commitTransaction);
        successor.commitTransaction();
        id.awaitState(COMPLETE_COMMIT);
        id.expectValues(READ_COMMITTED, "new");
        id.expectOffset(2, false);
        expectEqual(id.describe().producerId(), producerId, "producer id");
    }

    private void fenceRecords(TransactionalId id) throws Exception {
        var old = id.producer();
        id.begin(old, "old", 1);
        id.producer();
        expectThrows(InvalidProducerEpochException.class, "send", () -> id.send(old, "late"));
        id.expectValues(READ_UNCOMMITTED, "old");
        id.expectValues(READ_COMMITTED);
    }

    private void fenceOffsets(TransactionalId id) throws Exception {
        var old = id.producer();
        id.begin(old, "old", 1);
        id.producer();
        expectThrows(ProducerFencedException.class, "offsets", () -> old.sendOffsetsToTransaction(id.offsets(2), id.noMember()));
        id.expectOffset(-1, false);
    }

    /** The transaction has one request only, so that a slow machine cannot make it time out too early. */
    private void timeOut(TransactionalId id) throws Exception {
        var slow = id.producer(SHORT_TIMEOUT_MS);
        slow.beginTransaction();
        slow.send(new ProducerRecord<>(id.name, 0, null, new byte[1])).get();
        id.awaitState(COMPLETE_ABORT);
        expectEqual(id.end(READ_COMMITTED), 2L, "last stable offset after one record and one marker");
        // With version 2 the epoch of this EndTxn is that of a retry of the abort, and only its result is wrong.
        expectThrows(version == 2 ? InvalidTxnStateException.class : ProducerFencedException.class, "commit", slow::commitTransaction);
        var successor = id.producer();
        id.begin(successor, "new", 2);
        successor.commitTransaction();
        id.awaitState(COMPLETE_COMMIT);
        id.expectValues(READ_COMMITTED, "new");
    }

    private void longTimeout(TransactionalId id) {
        try {
            id.producer(Integer.MAX_VALUE);
        } catch (KafkaException refusal) {
            expect(refusal.getMessage().contains("transaction.max.timeout.ms"), "another error: %s", refusal);
            return;
        }
        throw new AssertionError("InitProducerId succeeded");
    }

    private void staleGeneration(TransactionalId id) throws Exception {
        var producer = id.producer();
        try (var member = Reader.consumer(target.bootstrap, Map.of("group.id", id.name, "auto.offset.reset", "earliest"))) {
            member.subscribe(List.of(id.name));
            ConsumerGroupMetadata first = awaitGeneration(member, 1);
            member.enforceRebalance();
            ConsumerGroupMetadata second = awaitGeneration(member, 2);
            producer.beginTransaction();
            expectThrows(CommitFailedException.class, "offsets", () -> producer.sendOffsetsToTransaction(id.offsets(1), first));
            producer.abortTransaction();
            id.expectOffset(-1, false);
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(id.offsets(2), second);
            producer.commitTransaction();
            id.awaitState(COMPLETE_COMMIT);
            id.expectOffset(2, false);
        }
    }

    private static ConsumerGroupMetadata awaitGeneration(KafkaConsumer<byte[], byte[]> member, int generation) throws Exception {
        TransactionalId.awaitEqual(() -> {
            member.poll(Duration.ofMillis(10));
            return member.groupMetadata().generationId() >= generation;
        }, true, "generation " + generation + " has begun");
        return member.groupMetadata();
    }
}
