package muir.compat;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A member of the group that has the name of its protocol.  It commits after each poll.  A member that `rejoins` is replaced
 * every few seconds, so that coordinators have to return the offsets that their predecessors have stored.
 */
final class GroupMember implements Callable<Void>, ConsumerRebalanceListener {
    private static final Duration LIFE = Duration.ofSeconds(12);

    private final MigrationLoad load;
    private final String group;
    private final boolean rejoins;
    private final Set<String> finished;

    GroupMember(MigrationLoad load, String protocol, boolean rejoins) {
        this.load = load;
        this.group = protocol;
        this.rejoins = rejoins;
        finished = load.finishedBy(group);
    }

    @Override
    public Void call() throws InterruptedException {
        var settings = load.settings(Map.of("group.id", group, "group.protocol", group, "enable.auto.commit", false,
                                            "auto.offset.reset", "earliest"));
        // A coordinator that moves between a LeaveGroup and the end of the rebalance waits 45 s for the former member.
        if (group.equals("classic")) settings.put("heartbeat.interval.ms", 300);
        while (load.isReading()) {
            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(MigrationLoad.EVENTS), this);
                long endNs = System.nanoTime() + LIFE.toNanos();
                while (load.isReading() && (!rejoins || System.nanoTime() - endNs < 0)) {
                    process(consumer, consumer.poll(MigrationLoad.POLL));
                    Thread.sleep(MigrationLoad.POLL.toMillis());
                }
            }
        }
        return null;
    }

    private void process(KafkaConsumer<String, String> consumer, ConsumerRecords<String, String> records) {
        if (records.isEmpty()) return;
        for (var record : records) {
            load.history.write("poll", "reader", group, "partition", record.partition(), "offset", record.offset(), "value", record.value());
            finished.add(record.value());
        }
        try {
            consumer.commitSync(records.nextOffsets());
            records.nextOffsets().forEach((partition, next) ->
                load.history.write("commit", "reader", group, "partition", partition.partition(), "offset", next.offset()));
        } catch (CommitFailedException | RebalanceInProgressException failure) {
            load.history.write("error", "reader", group, "error", failure.getClass().getSimpleName());
        }
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        // The consumer begins at the committed offsets.
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        // Everything that was polled is committed.
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        load.history.write("evicted", "reader", group);
    }
}
