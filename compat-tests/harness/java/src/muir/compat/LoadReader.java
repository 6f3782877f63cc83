package muir.compat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/** A consumer of a {@link TransactionalLoad} that reads assigned partitions from their start, and asks for their ends. */
final class LoadReader implements TransactionalLoad.Worker {
    private static final int INTERVAL_MS = 100;
    private static final int STEPS_BETWEEN_ENDS = 5;
    private static final Duration ENDS_MAX = Duration.ofSeconds(1);

    private final LoadHistory history;
    private final String name;
    private final IsolationLevel isolation;
    private final KafkaConsumer<String, String> consumer;
    private long steps;

    LoadReader(TransactionalLoad load, String name, IsolationLevel isolation, List<TopicPartition> partitions) {
        this.history = load.history;
        this.name = name;
        this.isolation = isolation;
        consumer = load.consumer(name, isolation, Map.of("fetch.max.wait.ms", INTERVAL_MS, "max.poll.records", 10_000));
        consumer.assign(partitions);
        partitions.forEach(partition -> consumer.seek(partition, 0));
    }

    @Override
    public void step() throws InterruptedException {
        poll(null, Duration.ofMillis(INTERVAL_MS));
        Thread.sleep(INTERVAL_MS);
        if (++steps % STEPS_BETWEEN_ENDS != 0) return;
        String field = isolation == IsolationLevel.READ_COMMITTED ? "stable" : "high";
        try {
            consumer.endOffsets(consumer.assignment(), ENDS_MAX)
                .forEach((partition, end) -> history.write("end", "reader", name, "partition", partition, field, end));
        } catch (TimeoutException expected) {
            // A partition has no leader at the moment.
        }
    }

    /** `transaction` is the one that processes the records, or null. */
    void poll(String transaction, Duration timeout) {
        consumer.poll(timeout).forEach(record -> history.polled(name, transaction, record));
    }

    /** The last stable offsets or the high watermarks, by the isolation level. */
    Map<TopicPartition, Long> ends() {
        return consumer.endOffsets(consumer.assignment());
    }

    boolean hasReached(Map<TopicPartition, Long> ends) {
        return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
    }

    @Override
    public void close() {
        consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
}
