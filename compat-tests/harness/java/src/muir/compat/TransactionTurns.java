package muir.compat;

import static muir.compat.Checks.expectEqual;
import static org.apache.kafka.clients.admin.TransactionState.COMPLETE_ABORT;
import static org.apache.kafka.clients.admin.TransactionState.COMPLETE_COMMIT;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ProducerFencedException;

/**
 * Producers that begin transactions on one broker, and end them on the next that starts on its directory and its port.
 * Reads commands and responds as Remote does.
 *
 *   begin BOOTSTRAP VERSION   leaves transactional ids in every lasting state, with this transaction.version
 *   finish expire|fence       expects the same states, ends the transactions, and checks records and group offsets; the
 *                             word says how the transaction with the short time-out ends
 */
public final class TransactionTurns {
    private static final int SHORT_TIMEOUT_MS = 3000;

    /** A transactional id with its producer, and what the first broker reported about it. */
    private record Begun(TransactionalId id, KafkaProducer<byte[], byte[]> producer, String state) {}

    private final Target target;
    private final List<Begun> all = new ArrayList<>();
    private final Begun committing;
    private final Begun aborting;
    private final Begun fenced;
    private final Begun empty;
    private final Begun complete;
    private final TransactionalId expiring;

    private TransactionTurns(String bootstrap, int version) throws Exception {
        target = new Target(bootstrap, null);
        TransactionalId.useVersion(target, version);
        committing = begin("committing", true, true);
        aborting = begin("aborting", true, true);
        fenced = begin("fenced", true, true);
        empty = begin("empty", false, false);
        complete = begin("complete", true, false);
        expiring = new TransactionalId(target, "expiring");
        var producer = expiring.producer(SHORT_TIMEOUT_MS);
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(expiring.name, 0, null, new byte[1])).get();
    }

    public static void main(String[] arguments) throws Exception {
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        TransactionTurns turn = null;
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            try {
                switch (words[0]) {
                    case "begin" -> turn = new TransactionTurns(words[1], Integer.parseInt(words[2]));
                    case "finish" -> turn.finish(words[1].equals("expire"));
                    default -> throw new IllegalArgumentException(words[0]);
                }
                System.out.println("done");
            } catch (Throwable t) {
                t.printStackTrace(System.out);
                System.out.println("failed");
            }
            System.out.flush();
        }
        Runtime.getRuntime().halt(0);
    }

    private Begun begin(String subject, boolean hasCommitted, boolean isOpen) throws Exception {
        var id = new TransactionalId(target, subject);
        var producer = id.producer();
        if (hasCommitted) {
            id.begin(producer, "first", 1);
            producer.commitTransaction();
            id.awaitState(COMPLETE_COMMIT);
        }
        if (isOpen) {
            id.begin(producer, "open", 2);
        }
        var begun = new Begun(id, producer, state(id));
        all.add(begun);
        return begun;
    }

    private static String state(TransactionalId id) throws Exception {
        var seen = id.describe();
        var partitions = new TreeSet<>(seen.topicPartitions().stream().map(Object::toString).toList());
        return List.of(seen.state(), seen.producerId(), seen.producerEpoch(), seen.transactionTimeoutMs(),
            seen.transactionStartTimeMs(), partitions, id.producerStates(), id.end(READ_COMMITTED)).toString();
    }

    private void finish(boolean expires) throws Exception {
        for (Begun begun : all) {
            target.awaitLeaders(begun.id.name, begun.id.partitions.size());
            expectEqual(state(begun.id), begun.state, "state of " + begun.id.name);
        }
        for (Begun open : List.of(committing, aborting, fenced)) {
            open.id.expectValues(READ_COMMITTED, "first");
            open.id.expectOffset(1, true);
        }
        committing.id.send(committing.producer, "more");
        commit(committing.id, committing.producer, 2, "first", "open", "more");

        aborting.producer.abortTransaction();
        aborting.id.awaitState(COMPLETE_ABORT);
        aborting.id.expectValues(READ_COMMITTED, "first");
        aborting.id.expectOffset(1, false);

        var successor = fenced.id.producer();
        fenced.id.expectOffset(1, false);
        TransactionalId.expectThrows(ProducerFencedException.class, "commit", fenced.producer::commitTransaction);
        fenced.id.begin(successor, "next", 3);
        commit(fenced.id, successor, 3, "first", "next");

        empty.id.begin(empty.producer, "next", 3);
        commit(empty.id, empty.producer, 3, "next");
        complete.id.expectOffset(1, false);
        complete.id.begin(complete.producer, "next", 3);
        commit(complete.id, complete.producer, 3, "first", "next");

        if (expires) {
            expiring.awaitState(COMPLETE_ABORT);
        } else {
            expiring.producer();
        }
        TransactionalId.awaitEqual(() -> expiring.end(READ_COMMITTED) > 1, true, "the expired transaction has a marker");
        expiring.expectValues(READ_COMMITTED);

        expiring.close();
        all.forEach(begun -> begun.id.close());
        target.close();
    }

    private static void commit(TransactionalId id, KafkaProducer<byte[], byte[]> producer, long offset, String... values)
            throws Exception {
        producer.commitTransaction();
        id.awaitState(COMPLETE_COMMIT);
        id.expectValues(READ_COMMITTED, values);
        id.expectOffset(offset, false);
    }
}
