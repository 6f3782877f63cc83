import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;

/**
 * Counter BOOTSTRAP STATE_DIRECTORY INPUT OUTPUT: counts the records of each key with Kafka Streams and exactly_once_v2,
 * through a repartition topic and a store with a changelog.  It writes every count, from 1 on.  Any error ends it.
 */
public final class Counter {
    private Counter() {}

    public static void main(String[] arguments) {
        start(arguments);
    }

    static KafkaStreams start(String... arguments) {
        var settings = new Properties();
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("state.dir", arguments[1]);
        settings.put("application.id", arguments[3]);
        settings.put("processing.guarantee", "exactly_once_v2");
        settings.put("group.protocol", "classic");
        settings.put("group.instance.id", "counter");
        settings.put("statestore.cache.max.bytes", "0");
        // By default records reach the broker only just before the commit, and a kill rarely finds an open transaction.
        settings.put("producer.linger.ms", "0");
        settings.put("commit.interval.ms", "300");

        var builder = new StreamsBuilder();
        builder.stream(arguments[2], Consumed.with(Serdes.String(), Serdes.String()))
            .groupBy((key, value) -> key, Grouped.with(Serdes.String(), Serdes.String()))
            .count()
            .toStream()
            .mapValues(count -> count.toString())
            .to(arguments[3], Produced.with(Serdes.String(), Serdes.String()));
        var streams = new KafkaStreams(builder.build(), settings);
        streams.setUncaughtExceptionHandler(failure -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
            return null;
        });
        streams.start();
        return streams;
    }
}
