package muir.compat;

import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TransactionAbortableException;

/**
 * The transactional producer of one worker of a {@link TransactionalLoad}.  It ends each transaction in a random way, and
 * replaces its client after a fatal error.
 */
final class LoadTransactor {
    /** What the worker knows of a transaction.  After `REPLACED` it may be committed or not. */
    enum Outcome { COMMITTED, ABORTED, REPLACED }

    private static final int TRANSACTION_TIMEOUT_MS = 6000;
    /** For this long after a request may have timed out, TCP may still deliver it. */
    private static final Duration LATE_REQUEST_MAX = Duration.ofSeconds(30);
    /** A transaction that takes this long has met a fault. */
    private static final Duration DISTURBED_MIN = Duration.ofSeconds(1);
    // Of a thousand transactions.  The others commit.
    private static final int ABORTS = 100;
    private static final int THROWN_AWAY = 6;
    private static final int FENCED = 6;
    private static final int TIMED_OUT = 1;

    private static final Set<Class<?>> ERRORS_OF_FAULTS = Set.of(
        TimeoutException.class, CommitFailedException.class, TransactionAbortableException.class, OutOfOrderSequenceException.class);
    private static final Set<Class<?>> ERRORS_OF_FENCING = Set.of(
        ProducerFencedException.class, InvalidProducerEpochException.class, InvalidTxnStateException.class);

    private final TransactionalLoad load;
    private final LoadHistory history;
    private final String name;
    private final Random random;
    private KafkaProducer<String, String> producer;  // Null until the next transaction needs one.
    private int ids;
    private int clients;
    private int transactions;
    private int records;
    private String transaction;
    private boolean isFenced;
    private long beganNs;
    private long mayBeFencedUntilNs = System.nanoTime();

    LoadTransactor(TransactionalLoad load, String name, Random random) {
        this.load = load;
        this.history = load.history;
        this.name = name;
        this.random = random;
    }

    /** The work of a transaction.  It sends at least one record. */
    interface Body {
        void run(String transaction, KafkaProducer<String, String> producer) throws InterruptedException;
    }

    /** Returns false if there is no client yet because the cluster did not respond. */
    boolean connect() {
        if (producer == null) producer = newClient();
        return producer != null;
    }

    /** Runs one transaction.  `connect` has succeeded before. */
    Outcome run(Body body) throws InterruptedException {
        transaction = name + "/" + transactions++;
        beganNs = System.nanoTime();
        isFenced = false;
        history.write("begin", "client", client(), "txn", transaction);
        try {
            producer.beginTransaction();
            body.run(transaction, producer);
            return end();
        } catch (KafkaException | IllegalStateException failure) {
            if (mayFollowLateMarker(failure)) write(failure);
            else note(failure);
            return failure instanceof TimeoutException ? replace(null) : abortAfterFailure();
        } finally {
            noteDuration();
        }
    }

    String nextValue() {
        return name + ":" + records++;
    }

    void send(LoadHistory.Write record) {
        history.send(producer, client(), transaction, record);
    }

    void close() {
        if (producer != null) producer.close(Duration.ZERO);
    }

    private String client() {
        return name + "#" + clients;
    }

    private Outcome end() {
        if (random.nextBoolean()) producer.flush();
        int choice = random.nextInt(1000);
        if ((choice -= ABORTS) < 0) return abort();
        if ((choice -= THROWN_AWAY) < 0) return replace(null);
        if ((choice -= FENCED) < 0) return commitAsZombie();
        if (choice < TIMED_OUT) {
            ids++;  // No successor aborts the transaction.
            return replace(null);
        }
        return commit();
    }

    private Outcome commit() {
        history.write("commit", "txn", transaction);
        producer.commitTransaction();
        history.write("committed", "txn", transaction);
        return Outcome.COMMITTED;
    }

    private Outcome abort() {
        producer.abortTransaction();
        history.write("aborted", "txn", transaction);
        return Outcome.ABORTED;
    }

    private Outcome abortAfterFailure() {
        try {
            return abort();
        } catch (KafkaException | IllegalStateException failure) {
            note(failure);
            return replace(null);
        }
    }

    /** A successor takes the transactional id, and the former client still tries to commit. */
    private Outcome commitAsZombie() {
        var successor = newClient();
        if (successor == null) return replace(null);
        isFenced = true;
        history.write("fenced", "txn", transaction);
        try {
            if (random.nextBoolean()) send(new LoadHistory.Write(TransactionalLoad.INPUT.get(0), null, nextValue(), false, null));
            commit();
        } catch (KafkaException | IllegalStateException failure) {
            note(failure);
        }
        return replace(successor);
    }

    private Outcome replace(KafkaProducer<String, String> successor) {
        close();
        producer = successor;
        clients++;
        return Outcome.REPLACED;
    }

    private KafkaProducer<String, String> newClient() {
        var client = load.producer(Map.of("transactional.id", name + "." + ids, "transaction.timeout.ms", TRANSACTION_TIMEOUT_MS,
                                          "max.block.ms", TransactionalLoad.CALL_MAX.toMillis(), "linger.ms", 0));
        beganNs = System.nanoTime();
        try {
            client.initTransactions();
            return client;
        } catch (KafkaException failure) {
            note(failure);
            client.close(Duration.ZERO);
            return null;
        } finally {
            noteDuration();
        }
    }

    /** A slow transaction may time out, and a request that was sent twice may fence its own sender when it arrives late. */
    private void noteDuration() {
        long now = System.nanoTime();
        long slowMs = Math.min(load.requestTimeout.toMillis(), TRANSACTION_TIMEOUT_MS);
        if (now - beganNs >= Duration.ofMillis(slowMs).toNanos()) mayBeFencedUntilNs = now + LATE_REQUEST_MAX.toNanos();
    }

    /**
     * With version 1, a leader that was frozen may get the marker of the former transaction after a record of this one, and
     * then refuses the record.  The client has to be able to abort: if it is not, that is noted as any other error.
     */
    private boolean mayFollowLateMarker(RuntimeException failure) {
        return load.version == 1 && causeOf(failure) instanceof InvalidTxnStateException
            && System.nanoTime() - beganNs >= DISTURBED_MIN.toNanos();
    }

    /** An error that no fault explains would stop an application, so it is a complaint. */
    private void note(RuntimeException failure) {
        write(failure);
        Throwable cause = causeOf(failure);
        boolean mayBeFenced = isFenced || System.nanoTime() - mayBeFencedUntilNs < 0;
        if (!ERRORS_OF_FAULTS.contains(cause.getClass()) && !(mayBeFenced && ERRORS_OF_FENCING.contains(cause.getClass()))) {
            history.broken(transaction == null ? name : transaction, cause);
        }
    }

    private void write(RuntimeException failure) {
        noteDuration();
        Throwable cause = causeOf(failure);
        history.write("error", "txn", transaction, "error", cause.getClass().getSimpleName(), "message", cause.getMessage());
    }

    private static Throwable causeOf(Throwable failure) {
        return failure.getCause() == null ? failure : causeOf(failure.getCause());
    }
}
