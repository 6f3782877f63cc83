package muir.compat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

/**
 * A Streams application with exactly_once_v2 that numbers the events of each key, through a repartition topic and a store
 * with a changelog.  It writes "NUMBER/VALUE" for each.
 */
final class EventCounter implements AutoCloseable {
    private static final String APPLICATION = "streams";
    private static final String COUNTS = "counts";
    private static final int COUNTS_PARTITIONS = 3;

    private final MigrationLoad load;
    private final Set<String> finished;
    private final KafkaStreams streams;

    EventCounter(MigrationLoad load, Path stateDirectory, String protocol) {
        this.load = load;
        finished = load.finishedBy(APPLICATION);
        var settings = new Properties();
        settings.putAll(load.settings(Map.of(
            "application.id", APPLICATION, "group.protocol", protocol, "processing.guarantee", "exactly_once_v2",
            "state.dir", stateDirectory.toString(), "commit.interval.ms", 300, "statestore.cache.max.bytes", 0,
            "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class,
            "dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class)));
        // The default of 10 s is hardly more than the session of a killed broker, and a timeout can stop the application.
        settings.put("producer.transaction.timeout.ms", 60_000);
        streams = new KafkaStreams(topology(), settings);
        streams.setUncaughtExceptionHandler(failure -> {
            failure.printStackTrace();
            load.history.broken(APPLICATION, failure);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }

    private static Topology topology() {
        var builder = new StreamsBuilder();
        builder.<String, String>stream(MigrationLoad.EVENTS)
            .groupBy((key, value) -> "key-" + key)
            .aggregate(() -> "-1/", (key, value, last) -> Long.parseLong(last.split("/")[0]) + 1 + "/" + value)
            .toStream()
            .to(COUNTS);
        return builder.build();
    }

    /** Reads the committed output.  The history gets each number in the place of an offset, which it has to equal. */
    Void readCounts() {
        var settings = load.settings(Map.of("isolation.level", "read_committed", "auto.offset.reset", "none"));
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> all = IntStream.range(0, COUNTS_PARTITIONS).mapToObj(one -> new TopicPartition(COUNTS, one)).toList();
            consumer.assign(all);
            all.forEach(partition -> consumer.seek(partition, 0));
            while (load.isReading()) {
                for (var record : consumer.poll(MigrationLoad.POLL)) {
                    String[] parts = record.value().split("/");
                    load.history.write("poll", "reader", APPLICATION, "partition", Integer.parseInt(record.key().substring("key-".length())),
                                       "offset", Long.parseLong(parts[0]), "value", parts[1]);
                    finished.add(parts[1]);
                }
            }
        }
        return null;
    }

    @Override
    public void close() {
        streams.close();
    }
}
