import java.io.BufferedReader;
import java.io.FileReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Applications SCRAM_SETTINGS OAUTH_SETTINGS STATE_DIRECTORY: the Java applications of the honest tenant, with the clients'
 * default time-outs and retries.  customer.py describes the output.  A line on the input stops the writers.
 */
public final class Applications {
    private static final int RECORD_BYTES = 20_000;
    private static final double ORDERS_PER_SECOND = 5;
    private static final double CHANGES_PER_SECOND = 0.85;
    private static final long REPLAY_DELAY_MS = 40_000;
    private static final int IDLE_GROUPS = 300;

    private static volatile boolean isWriting = true;

    private interface Step {
        void run() throws Exception;
    }

    private Applications() {}

    public static void main(String[] arguments) throws Exception {
        var scram = arguments[0];
        var oauth = arguments[1];
        start("java-admin", () -> administer(settings(scram)));
        start("streams", () -> bill(settings(scram), arguments[2]));
        start("java-consumer", () -> consume("java-consumer", settings(scram), "invoices", "consumer", 0));
        start("java-replay", () -> consume("java-replay", settings(oauth), "events", "classic", REPLAY_DELAY_MS));
        start("java-producer", () -> produce(settings(scram)));
        var input = new BufferedReader(new InputStreamReader(System.in));
        while (input.readLine() != null) isWriting = false;
        Runtime.getRuntime().halt(0);
    }

    private static Properties settings(String path) throws Exception {
        var settings = new Properties();
        try (var file = new FileReader(path)) {
            settings.load(file);
        }
        return settings;
    }

    private static void start(String application, Step step) {
        new Thread(() -> attempt(application, step)).start();
    }

    private static void attempt(String application, Step step) {
        try {
            step.run();
        } catch (Exception failure) {
            reportError(application, failure);
        }
    }

    private static void reportError(String application, Throwable failure) {
        failure.printStackTrace();
        System.out.println(application + " error " + (failure + " " + failure.getCause()).replace('\n', ' '));
    }

    private static void report(String application, String event, byte[] value) {
        System.out.println(application + " " + event + " " + value.length + " " + new String(value, 0, 10));
    }

    private static void sleepUntil(double millis) throws InterruptedException {
        Thread.sleep(Math.max(0, (long) millis - System.currentTimeMillis()));
    }

    private static void produce(Properties settings) throws InterruptedException {
        var random = new Random();
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            long began = System.currentTimeMillis();
            for (int number = 0; isWriting; number++) {
                sleepUntil(began + number * 1000 / ORDERS_PER_SECOND);
                var value = new byte[RECORD_BYTES];
                random.nextBytes(value);
                System.arraycopy(String.format("%010d", number).getBytes(), 0, value, 0, 10);
                producer.send(new ProducerRecord<>("orders", value), (stored, failure) -> {
                    if (failure == null) report("java-producer", "wrote", value);
                    else reportError("java-producer", failure);
                });
            }
        }
        System.out.println("java-producer stopped");
    }

    /**
     * With a delay, the records have left the brokers' disks when they are read.  Each partition waits by itself, or one
     * that is late after an outage could never catch up.
     */
    private static void consume(String application, Properties settings, String topic, String protocol, long delayMs) {
        settings.putAll(Map.of("group.id", application, "group.protocol", protocol, "auto.offset.reset", "earliest",
                               "isolation.level", "read_committed", "max.poll.records", "20", "max.partition.fetch.bytes", "100000"));
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        var dueTimes = new HashMap<TopicPartition, Long>();
        while (true) {
            attempt(application, () -> {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    dueTimes.put(new TopicPartition(topic, record.partition()), record.timestamp() + delayMs);
                    report(application, "read", record.value());
                }
                for (var partition : consumer.assignment()) {
                    if (isWriting && System.currentTimeMillis() < dueTimes.getOrDefault(partition, 0L)) consumer.pause(List.of(partition));
                    else consumer.resume(List.of(partition));
                }
            });
        }
    }

    /** Copies each order exactly once, and counts the orders through a repartition topic and a changelog. */
    private static void bill(Properties settings, String stateDirectory) {
        settings.putAll(Map.of("application.id", "billing", "state.dir", stateDirectory, "processing.guarantee", "exactly_once_v2",
                               "commit.interval.ms", "1000"));
        var builder = new StreamsBuilder();
        var orders = builder.stream("orders", Consumed.with(Serdes.String(), Serdes.ByteArray()));
        orders.peek((key, value) -> {
            report("streams", "read", value);
            report("streams", "wrote", value);
        }).to("invoices");
        orders.mapValues(value -> "").groupBy((key, value) -> "all", Grouped.with(Serdes.String(), Serdes.String()))
            .count(Materialized.as(Stores.inMemoryKeyValueStore("orders")));
        var streams = new KafkaStreams(builder.build(), settings);
        streams.setUncaughtExceptionHandler(failure -> {
            reportError("streams", failure);
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        });
        streams.start();
    }

    private static void administer(Properties settings) throws Exception {
        var admin = Admin.create(settings);
        var commits = new ArrayList<KafkaFuture<Void>>();
        var offset = Map.of(new TopicPartition("jobs", 0), new OffsetAndMetadata(0));
        IntStream.range(0, IDLE_GROUPS).forEach(group -> commits.add(admin.alterConsumerGroupOffsets("idle-" + group, offset).all()));
        for (var commit : commits) commit.get();
        var jobs = new ConfigResource(ConfigResource.Type.TOPIC, "jobs");
        for (int number = 0; isWriting; number++) {
            var next = System.currentTimeMillis() + 1000 / CHANGES_PER_SECOND;
            var topic = "scratch-" + number / 2;
            var change = number % 2 == 0 ? admin.createTopics(List.of(new NewTopic(topic, 1, (short) 2))).all()
                                         : admin.deleteTopics(List.of(topic)).all();
            attempt("java-admin", () -> awaitRepeatable(change));
            var entry = new AlterConfigOp(new ConfigEntry("retention.ms", String.valueOf(75_000 + number)), AlterConfigOp.OpType.SET);
            attempt("java-admin", () -> admin.incrementalAlterConfigs(Map.of(jobs, List.of(entry))).all().get());
            sleepUntil(next);
        }
    }

    /** The client repeats a request whose response was lost, and then learns that the first attempt has succeeded. */
    private static void awaitRepeatable(KafkaFuture<Void> change) throws Exception {
        try {
            change.get();
        } catch (ExecutionException failure) {
            var cause = failure.getCause();
            if (!(cause instanceof TopicExistsException || cause instanceof UnknownTopicOrPartitionException)) throw failure;
        }
    }
}
