import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Copier BOOTSTRAP INPUT OUTPUT: reads, processes and writes in transactions, until it is killed.  Any error ends it. */
public final class Copier {
    private static final int PAUSE_MS_MAX = 20;

    private Copier() {}

    public static void main(String[] arguments) throws InterruptedException {
        String bootstrap = arguments[0];
        var random = new Random();
        var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap, "transactional.id", arguments[2]),
            new StringSerializer(), new StringSerializer());
        // A static member replaces its killed predecessor without waiting for the session to expire.
        var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", arguments[2],
            "group.protocol", "classic", "group.instance.id", "copier", "isolation.level", "read_committed",
            "enable.auto.commit", "false", "auto.offset.reset", "earliest", "max.poll.records", "100"),
            new StringDeserializer(), new StringDeserializer());
        producer.initTransactions();
        consumer.subscribe(List.of(arguments[1]));
        while (true) {
            var records = consumer.poll(Duration.ofSeconds(1));
            if (records.isEmpty()) {
                continue;
            }
            producer.beginTransaction();
            records.forEach(record -> producer.send(new ProducerRecord<>(arguments[2], record.key(), record.value())));
            // The pauses make it likely that a kill finds records, or records and offsets, in an open transaction.
            Thread.sleep(random.nextInt(PAUSE_MS_MAX));
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            Thread.sleep(random.nextInt(PAUSE_MS_MAX));
            producer.commitTransaction();
        }
    }
}
