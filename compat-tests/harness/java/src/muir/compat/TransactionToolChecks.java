package muir.compat;

import static muir.compat.Checks.expect;
import static muir.compat.Checks.expectEqual;
import static muir.compat.TransactionalId.awaitEqual;
import static org.apache.kafka.clients.admin.TransactionState.COMPLETE_COMMIT;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** kafka-transactions with one value of transaction.version. */
final class TransactionToolChecks {
    private static final String TOOL = "org.apache.kafka.tools.TransactionsCommand";
    private static final String VERIFICATION = "transaction.partition.verification.enable";
    private static final int PRODUCE_VERSION = 11;  // The last that does not add its partition to the transaction.
    // find-hanging examines producers whose last record is older than 15 minutes.
    private static final long AGE_MS = Duration.ofMinutes(20).toMillis();

    private final Target target;
    private final int version;

    TransactionToolChecks(Target target, int version) {
        this.target = target;
        this.version = version;
    }

    void addTo(Checks checks) {
        add(checks, "list, with its filters", this::list);
        add(checks, "describe", this::describe);
        add(checks, "describe-producers", this::describeProducers);
        add(checks, "forceTerminateTransaction", this::terminate);
        add(checks, "find-hanging does not report a transaction that its coordinator knows", this::notHanging);
        add(checks, "find-hanging reports a hanging transaction, and abort ends it", this::hanging);
    }

    private void add(Checks checks, String name, TransactionalProducerChecks.Body body) {
        checks.add("kafka-transactions, version " + version + ": " + name, TransactionalProducerChecks.withNewId(target, version, body));
    }

    private void list(TransactionalId id) throws Exception {
        var producer = id.producer();
        expectRow(table("list", "--transactional-id-pattern", id.name), "TransactionalId", id.name, "Coordinator", 1,
            "ProducerId", id.describe().producerId(), "TransactionState", "Empty");
        id.begin(producer, "a", 1);
        expectRow(table("list").stream().filter(row -> row.containsValue(id.name)).toList(), "TransactionState", "Ongoing");
        expectEqual(table("list", "--transactional-id-pattern", id.name + ".+"), List.of(), "ids that match another pattern");
        expectEqual(table("list", "--transactional-id-pattern", id.name, "--duration-filter", "3600000"), List.of(), "open for an hour");
        awaitEqual(() -> table("list", "--transactional-id-pattern", id.name, "--duration-filter", "1").size(), 1, "open for 1 ms");
        producer.commitTransaction();
        id.awaitState(COMPLETE_COMMIT);
        expectRow(table("list", "--transactional-id-pattern", id.name), "TransactionState", "CompleteCommit");
    }

    private void describe(TransactionalId id) throws Exception {
        target.tool(TOOL, "describe", "--transactional-id", id.name).run().failed().prints("Failed to describe transaction state");
        var producer = id.producer();
        producer.beginTransaction();
        id.send(producer, "a");
        var rows = table("describe", "--transactional-id", id.name);
        expectRow(rows, "CoordinatorId", 1, "TransactionalId", id.name, "ProducerId", id.producerStates().get(0).producerId(),
            "ProducerEpoch", 0, "TransactionState", "Ongoing", "TransactionTimeoutMs", TransactionalId.TIMEOUT_MS);
        expectEqual(Set.of(rows.get(0).get("TopicPartitions").split(",")), Set.of(id.name + "-0", id.name + "-1"), "partitions");
        expect(rows.get(0).get("CurrentTransactionStartTimeMs").matches("\\d{13}"), "no start time: %s", rows);
        producer.commitTransaction();
        id.awaitState(COMPLETE_COMMIT);
        expectRow(table("describe", "--transactional-id", id.name), "TransactionState", "CompleteCommit", "TopicPartitions", "");
    }

    private void describeProducers(TransactionalId id) throws Exception {
        String[] command = {"describe-producers", "--topic", id.name, "--partition", "0"};
        var producer = id.producer();
        id.begin(producer, "a", 1);
        id.send(producer, "b");
        expectRow(table(command), "ProducerId", id.describe().producerId(), "ProducerEpoch", 0, "LatestCoordinatorEpoch", -1,
            "LastSequence", 1, "CurrentTransactionStartOffset", 0);
        producer.commitTransaction();
        id.awaitState(COMPLETE_COMMIT);
        expectRow(table(command), "ProducerEpoch", version == 2 ? 1 : 0, "LatestCoordinatorEpoch", 0,
            "LastSequence", version == 2 ? -1 : 1, "CurrentTransactionStartOffset", "None");
    }

    private void terminate(TransactionalId id) throws Exception {
        var producer = id.producer();
        id.begin(producer, "a", 1);
        target.tool(TOOL, "forceTerminateTransaction", "--transactionalId", id.name).run().succeeded();
        expectEqual(id.end(READ_COMMITTED), 2L, "last stable offset");
        id.expectValues(READ_COMMITTED);
        id.expectOffset(-1, false);
        TransactionalId.expectThrows(ProducerFencedException.class, "commit", producer::commitTransaction);
    }

    private void notHanging(TransactionalId id) throws Exception {
        var producer = id.producer();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(id.name, 0, System.currentTimeMillis() - AGE_MS, null, new byte[1])).get();
        expectEqual(table("find-hanging", "--topic", id.name), List.of(), "hanging transactions");
    }

    /** A Produce that arrives after the end of its transaction begins one that no coordinator knows (KIP-890). */
    private void hanging(TransactionalId id) throws Exception {
        var producer = id.producer();
        id.begin(producer, "committed", 1);
        producer.commitTransaction();
        id.awaitState(COMPLETE_COMMIT);
        ProducerState state = id.producerStates().get(0);
        expectEqual(produceLate(id, state), Errors.TRANSACTION_ABORTABLE, "a late Produce that is verified");
        alterVerification(AlterConfigOp.OpType.SET);
        try {
            awaitEqual(() -> produceLate(id, state), Errors.NONE, "a late Produce that is not verified");
        } finally {
            alterVerification(AlterConfigOp.OpType.DELETE);
        }
        try (var plain = target.producer(Map.of())) {
            id.send(plain, "plain");
        }
        expectEqual(id.end(READ_COMMITTED), 2L, "last stable offset");
        expectRow(table("find-hanging", "--broker-id", "1"), "Topic", id.name, "Partition", 0, "ProducerId", state.producerId(),
            "ProducerEpoch", state.producerEpoch(), "CoordinatorEpoch", 0, "StartOffset", 2);
        target.tool(TOOL, "abort", "--topic", id.name, "--partition", "0", "--start-offset", "3").run().failed()
            .prints("Could not find any open transactions");
        target.tool(TOOL, "abort", "--topic", id.name, "--partition", "0", "--start-offset", "2").run().succeeded();
        expectEqual(table("find-hanging", "--broker-id", "1"), List.of(), "hanging transactions after the abort");
        id.expectValues(READ_COMMITTED, "committed", "plain");
    }

    private Errors produceLate(TransactionalId id, ProducerState state) throws Exception {
        var records = MemoryRecords.withTransactionalRecords(Compression.NONE, state.producerId(), (short) state.producerEpoch(),
            state.lastSequence() + 1, new SimpleRecord(System.currentTimeMillis() - AGE_MS, new byte[1]));
        var request = new ProduceRequestData().setTransactionalId(id.name).setAcks((short) -1).setTimeoutMs(20_000);
        request.topicData().add(new ProduceRequestData.TopicProduceData().setName(id.name)
            .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData().setIndex(0).setRecords(records))));
        var response = (ProduceResponseData) RawRequests.call(target.bootstrap, request, PRODUCE_VERSION).data();
        return Errors.forCode(response.responses().iterator().next().partitionResponses().get(0).errorCode());
    }

    /** SET turns the verification off, DELETE restores the default. */
    private void alterVerification(AlterConfigOp.OpType operation) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(VERIFICATION, "false"), operation);
        target.admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change))).all().get();
    }

    /** Runs the tool, and returns the rows of the table that it prints, by the names of the columns. */
    private List<Map<String, String>> table(String... arguments) throws Exception {
        List<String> lines = target.tool(TOOL, arguments).run().succeeded().lines();
        String[] columns = lines.get(0).split("\\s+");
        var rows = new ArrayList<Map<String, String>>();
        for (String line : lines.subList(1, lines.size())) {
            String[] cells = line.split("\\s+");
            var row = new HashMap<String, String>();
            for (int i = 0; i < columns.length; i++) {
                row.put(columns[i], i < cells.length ? cells[i] : "");
            }
            rows.add(row);
        }
        return rows;
    }

    /** Expects exactly one row.  `cells` are pairs of a column and its value. */
    private static void expectRow(List<Map<String, String>> rows, Object... cells) {
        expect(rows.size() == 1, "wanted one row, saw %s", rows);
        for (int i = 0; i < cells.length; i += 2) {
            expectEqual(rows.get(0).get((String) cells[i]), cells[i + 1].toString(), cells[i] + " in " + rows.get(0));
        }
    }
}
