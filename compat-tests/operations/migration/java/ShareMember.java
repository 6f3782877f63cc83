package muir.compat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A member of the share group.  It accepts every record, and writes down which acknowledgements were confirmed. */
final class ShareMember implements Callable<Void> {
    private static final String GROUP = "share";

    private final MigrationLoad load;
    private final Set<String> finished;

    ShareMember(MigrationLoad load) {
        this.load = load;
        finished = load.finishedBy(GROUP);
    }

    @Override
    public Void call() throws InterruptedException {
        var settings = load.settings(Map.of("group.id", GROUP, "share.acknowledgement.mode", "explicit"));
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(MigrationLoad.EVENTS));
            while (load.isReading()) {
                process(consumer, consumer.poll(MigrationLoad.POLL));
                Thread.sleep(MigrationLoad.POLL.toMillis());
            }
        }
        return null;
    }

    private void process(KafkaShareConsumer<String, String> consumer, ConsumerRecords<String, String> records) {
        if (records.isEmpty()) return;
        for (var record : records) {
            load.history.write("poll", "reader", GROUP, "partition", record.partition(), "offset", record.offset(), "value", record.value());
            finished.add(record.value());
            consumer.acknowledge(record, AcknowledgeType.ACCEPT);
        }
        consumer.commitSync().forEach((partition, failure) -> noteResult(records, partition.partition(), failure));
    }

    private void noteResult(ConsumerRecords<String, String> records, int partition, Optional<KafkaException> failure) {
        if (failure.isPresent()) {
            load.history.write("error", "reader", GROUP, "error", failure.get().getClass().getSimpleName());
            return;
        }
        for (var record : records) {
            if (record.partition() == partition) load.history.write("accepted", "partition", partition, "offset", record.offset());
        }
    }
}
