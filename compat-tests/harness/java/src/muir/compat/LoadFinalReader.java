package muir.compat;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;

/** The end of a {@link TransactionalLoad}, on a cluster without faults: waits for all transactions, and reads everything. */
final class LoadFinalReader implements AutoCloseable {
    private static final Duration WAIT_MAX = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(50);
    private static final List<TransactionState> UNFINISHED = List.of(
        TransactionState.ONGOING, TransactionState.PREPARE_ABORT, TransactionState.PREPARE_COMMIT);

    private final TransactionalLoad load;
    private final KafkaConsumer<String, String> input;

    LoadFinalReader(TransactionalLoad load) {
        this.load = load;
        input = load.consumer("input", IsolationLevel.READ_COMMITTED, Map.of("group.id", TransactionalLoad.GROUP,
                                                                             "max.poll.records", 10_000));
    }

    /** Blocks until the copiers have committed the whole input.  The writers have stopped. */
    void awaitCopies() throws Exception {
        awaitTransactions("writer-");
        input.assign(TransactionalLoad.INPUT);
        TransactionalLoad.INPUT.forEach(partition -> input.seek(partition, 0));
        Map<TopicPartition, Long> needed = new HashMap<>();
        var all = new LoadReader(load, "input-ends", IsolationLevel.READ_UNCOMMITTED, TransactionalLoad.INPUT);
        await("the input is stable", () -> {
            input.poll(POLL).forEach(record -> needed.put(TransactionalLoad.INPUT.get(record.partition()), record.offset() + 1));
            return all.ends().entrySet().stream().allMatch(end -> input.position(end.getKey()) >= end.getValue());
        });
        all.close();
        await("the input is copied", () -> input.committed(needed.keySet()).entrySet().stream()
            .allMatch(one -> one.getValue() != null && one.getValue().offset() >= needed.get(one.getKey())));
    }

    /** Reads all partitions at both isolation levels, and the offsets of the group.  All other clients have stopped. */
    void readEverything() throws Exception {
        awaitTransactions("");
        var committed = new LoadReader(load, "final", IsolationLevel.READ_COMMITTED, TransactionalLoad.ALL);
        var all = new LoadReader(load, "final-uncommitted", IsolationLevel.READ_UNCOMMITTED, TransactionalLoad.ALL);
        await("all partitions are stable", () -> committed.ends().equals(all.ends()));
        var stable = committed.ends();
        var high = all.ends();
        read(committed, stable);
        read(all, high);
        stable.forEach((partition, end) ->
            load.history.write("end", "reader", "final", "partition", partition, "stable", end, "high", high.get(partition)));
        await("the offsets of the group are stable", () -> {
            long askedNs = System.nanoTime();
            var offsets = input.committed(Set.copyOf(TransactionalLoad.INPUT));
            TransactionalLoad.INPUT.forEach(one -> load.history.fetched(TransactionalLoad.GROUP, one, offsets.get(one), askedNs, false));
            return true;
        });
    }

    private void read(LoadReader reader, Map<TopicPartition, Long> ends) throws Exception {
        await("everything is read", () -> {
            reader.poll(null, POLL);
            return reader.hasReached(ends);
        });
        reader.close();
    }

    /** Blocks until the coordinators have finished the transactions of all ids with the prefix. */
    private void awaitTransactions(String prefix) throws Exception {
        try (var admin = Admin.create(load.settings(Map.of()))) {
            await("all transactions are complete", () ->
                admin.listTransactions(new ListTransactionsOptions().filterStates(UNFINISHED)).all().get().stream()
                    .noneMatch(listing -> listing.transactionalId().startsWith(prefix)));
        }
    }

    /** Goes on after a complaint if the condition stays false, so that the checker can say what is missing. */
    private void await(String what, Callable<Boolean> condition) throws Exception {
        long deadlineNs = System.nanoTime() + WAIT_MAX.toNanos();
        String last = "";
        while (System.nanoTime() - deadlineNs < 0) {
            try {
                if (condition.call()) return;
            } catch (RetriableException | ExecutionException failure) {
                last = ": " + failure;
            }
            Thread.sleep(POLL.toMillis());
        }
        load.history.broken("final", "not within " + WAIT_MAX.toSeconds() + " s: " + what + last);
    }

    @Override
    public void close() {
        input.close();
    }
}
