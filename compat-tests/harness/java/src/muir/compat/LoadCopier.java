package muir.compat;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/** A worker of a {@link TransactionalLoad}: a member of a group that copies the input to the output, exactly once. */
final class LoadCopier implements TransactionalLoad.Worker, ConsumerRebalanceListener {
    private static final int PAUSE_MS_MAX = 200;
    private static final Map<String, Object> MEMBER = Map.of(
        "group.id", TransactionalLoad.GROUP, "session.timeout.ms", 4000, "heartbeat.interval.ms", 300,
        "max.poll.interval.ms", 10_000, "max.poll.records", 200, "fetch.max.wait.ms", 100);

    private final TransactionalLoad load;
    private final LoadHistory history;
    private final String name;
    private final Random random;
    private final LoadTransactor transactor;
    /** Where the next transaction starts in each assigned partition. */
    private final Map<TopicPartition, OffsetAndMetadata> starts = new HashMap<>();
    private KafkaConsumer<String, String> consumer;  // Null until the next step needs one.

    LoadCopier(TransactionalLoad load, String name, Random random) {
        this.load = load;
        this.history = load.history;
        this.name = name;
        this.random = random;
        transactor = new LoadTransactor(load, name, random);
    }

    @Override
    public void step() throws InterruptedException {
        if (!transactor.connect()) return;
        if (consumer == null) {
            consumer = load.consumer(name, IsolationLevel.READ_COMMITTED, MEMBER);
            consumer.subscribe(List.of(TransactionalLoad.INPUT.get(0).topic()), this);
        }
        try {
            var records = consumer.poll(Duration.ofMillis(PAUSE_MS_MAX));
            if (!records.isEmpty()) copy(records);
        } catch (TimeoutException failure) {
            closeConsumer();
        }
        Thread.sleep(random.nextInt(PAUSE_MS_MAX));
    }

    private void copy(ConsumerRecords<String, String> records) throws InterruptedException {
        Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
        switch (transactor.run((transaction, producer) -> process(records, transaction, producer, ends))) {
            case COMMITTED -> starts.putAll(ends);
            case ABORTED -> rewind(records.partitions());
            case REPLACED -> closeConsumer();
        }
    }

    private void process(ConsumerRecords<String, String> records, String transaction, KafkaProducer<String, String> producer,
                         Map<TopicPartition, OffsetAndMetadata> ends) {
        records.forEach(record -> history.polled(name, transaction, record));
        for (var record : records) {
            var output = TransactionalLoad.OUTPUT.get(record.partition());
            transactor.send(new LoadHistory.Write(output, null, transactor.nextValue(), false, record.value()));
            ends.put(TransactionalLoad.INPUT.get(record.partition()),
                     new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), transaction));
        }
        ends.forEach((partition, end) -> history.write("offsets", "txn", transaction, "group", TransactionalLoad.GROUP,
                                                       "partition", partition, "from", starts.get(partition).offset(),
                                                       "offset", end.offset()));
        producer.sendOffsetsToTransaction(ends, consumer.groupMetadata());
    }

    /** A former coordinator that is cut off responds with old offsets, so the copier does not seek to what it fetches here. */
    private void rewind(Set<TopicPartition> partitions) {
        partitions.forEach(partition ->
            history.write("position", "reader", name, "partition", partition, "offset", consumer.position(partition)));
        fetchOffsets(partitions, !load.isOneNode());
        partitions.forEach(this::seekToStart);
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        var committed = fetchOffsets(Set.copyOf(partitions), false);  // The rebalance has shown that the coordinator is current.
        for (var partition : partitions) {
            starts.put(partition, committed.get(partition) == null ? new OffsetAndMetadata(0) : committed.get(partition));
            seekToStart(partition);
        }
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        // No transaction is open during a poll.
    }

    private Map<TopicPartition, OffsetAndMetadata> fetchOffsets(Set<TopicPartition> partitions, boolean mayBeStale) {
        long askedNs = System.nanoTime();
        var committed = consumer.committed(partitions);
        partitions.forEach(one -> history.fetched(TransactionalLoad.GROUP, one, committed.get(one), askedNs, mayBeStale));
        return committed;
    }

    private void seekToStart(TopicPartition partition) {
        history.write("seek", "reader", name, "partition", partition, "offset", starts.get(partition).offset());
        consumer.seek(partition, starts.get(partition));
    }

    private void closeConsumer() {
        if (consumer != null) consumer.close(CloseOptions.timeout(Duration.ofMillis(PAUSE_MS_MAX)));
        consumer = null;
    }

    @Override
    public void close() {
        transactor.close();
        closeConsumer();
    }
}
