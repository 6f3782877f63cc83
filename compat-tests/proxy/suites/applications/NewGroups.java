import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * NewGroups BOOTSTRAP STATE_DIRECTORY MARK: uses a consumer group of KIP-848 with a pattern, a share group and a
 * streams group.  Every value contains MARK, so a record of another run on the same cluster fails a check.
 */
public final class NewGroups {
    private static final Duration PATIENCE = Duration.ofSeconds(120);
    private static final Duration POLL = Duration.ofMillis(200);
    private static final int RECORDS = 20;

    private final String bootstrap;
    private final String stateDirectory;
    private final String mark;
    private final Admin admin;

    private NewGroups(String[] arguments) {
        bootstrap = arguments[0];
        stateDirectory = arguments[1];
        mark = arguments[2];
        admin = Admin.create(settings(Map.of()));
    }

    public static void main(String[] arguments) {
        var groups = new NewGroups(arguments);
        boolean passed = run("a consumer group with a pattern", groups::consumeByPattern);
        passed &= run("a share group", groups::consumeShared);
        passed &= run("a streams group", groups::countWithStreams);
        System.out.flush();
        Runtime.getRuntime().halt(passed ? 0 : 1);
    }

    private interface Check {
        void run() throws Exception;
    }

    private static boolean run(String name, Check check) {
        try {
            check.run();
            System.out.println("ok      " + name);
            return true;
        } catch (Exception | AssertionError failure) {
            System.out.println("FAILED  " + name);
            failure.printStackTrace(System.out);
            return false;
        }
    }

    private void consumeByPattern() throws Exception {
        var wanted = new HashSet<>(fill("orders-eu"));
        fill("old-orders-eu");
        try (var consumer = consumer(Map.of("group.id", "pattern", "group.protocol", "consumer"))) {
            consumer.subscribe(new SubscriptionPattern("^orders-.*|invoices"));
            Set<String> seen = new HashSet<>();
            Callable<Set<String>> read = () -> {
                consumer.poll(POLL).forEach(record -> seen.add(record.topic() + " " + record.value()));
                return seen;
            };
            await("the records of the first topic", wanted, read);
            wanted.addAll(fill("invoices"));
            await("the records of a topic that is created later", wanted, read);
            consumer.commitSync();

            var group = admin.describeConsumerGroups(List.of("pattern")).all().get().get("pattern");
            expect("the type of the group", GroupType.CONSUMER, group.type());
            expect("the assigned topics", Set.of("orders-eu", "invoices"), group.members().iterator().next()
                .assignment().topicPartitions().stream().map(one -> one.topic()).collect(Collectors.toSet()));
            var offsets = admin.listConsumerGroupOffsets("pattern").partitionsToOffsetAndMetadata().get();
            long committed = offsets.values().stream().mapToLong(one -> one.offset()).sum();
            expect("the committed offsets", 2L * RECORDS, committed);
        }
    }

    private void consumeShared() throws Exception {
        var wanted = fill("jobs");
        var earliest = new ConfigEntry("share.auto.offset.reset", "earliest");
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, "workers"),
                                             List.of(new AlterConfigOp(earliest, AlterConfigOp.OpType.SET))))
            .all().get();
        try (var consumer = new KafkaShareConsumer<>(settings(Map.of("group.id", "workers")), new StringDeserializer(),
                                                     new StringDeserializer())) {
            consumer.subscribe(List.of("jobs"));
            Set<String> seen = new HashSet<>();
            await("the shared records", wanted, () -> {
                consumer.poll(POLL).forEach(record -> seen.add(record.topic() + " " + record.value()));
                return seen;
            });
            var failures = consumer.commitSync().values().stream().flatMap(failure -> failure.stream()).toList();
            expect("the failed acknowledgements", List.of(), failures);

            var group = admin.describeShareGroups(List.of("workers")).all().get().get("workers");
            expect("the assigned topics", Set.of("jobs"), group.members().iterator().next().assignment()
                .topicPartitions().stream().map(partition -> partition.topic()).collect(Collectors.toSet()));
        }
    }

    /** Counts through a repartition topic and a store with a changelog, both of which the coordinator creates. */
    private void countWithStreams() throws Exception {
        fill("words");
        create("counts");
        var builder = new StreamsBuilder();
        builder.<String, String>stream("words")
            .groupBy((key, value) -> value.split("-")[0])
            .count(Materialized.as(Stores.inMemoryKeyValueStore("totals")))
            .toStream()
            .mapValues(count -> count.toString())
            .to("counts");
        var properties = new Properties();
        properties.putAll(settings(Map.of(
            "application.id", "counter", "group.protocol", "streams", "state.dir", stateDirectory,
            "commit.interval.ms", 200,
            "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class)));
        try (var streams = new KafkaStreams(builder.build(), properties);
             var consumer = consumer(Map.of("group.id", "totals", "group.protocol", "consumer"))) {
            streams.start();
            consumer.subscribe(List.of("counts"));
            Map<String, String> totals = new HashMap<>();
            await("the count", Map.of(mark, String.valueOf(RECORDS)), () -> {
                consumer.poll(POLL).forEach(record -> totals.put(record.key(), record.value()));
                return totals;
            });

            Set<String> topics = new TreeSet<>();
            var group = admin.describeStreamsGroups(List.of("counter")).all().get().get("counter");
            for (var part : group.subtopologies()) {
                topics.addAll(part.sourceTopics());
                topics.addAll(part.repartitionSinkTopics());
                topics.addAll(part.repartitionSourceTopics().keySet());
                topics.addAll(part.stateChangelogTopics().keySet());
            }
            expect("the topics of the topology",
                   Set.of("words", "counter-totals-repartition", "counter-totals-changelog"), topics);
        }
    }

    private Map<String, Object> settings(Map<String, Object> more) {
        Map<String, Object> all = new HashMap<>(more);
        all.put("bootstrap.servers", bootstrap);
        return all;
    }

    private KafkaConsumer<String, String> consumer(Map<String, Object> more) {
        var all = settings(more);
        all.put("auto.offset.reset", "earliest");
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    private void create(String topic) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, 2, (short) 1))).all().get();
    }

    /** Creates a topic and writes to both of its partitions.  Returns "TOPIC VALUE" for each record. */
    private Set<String> fill(String topic) throws Exception {
        create(topic);
        try (var producer = new KafkaProducer<>(settings(Map.of()), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord<>(topic, i % 2, null, mark + "-" + i)).get();
            }
        }
        return IntStream.range(0, RECORDS).mapToObj(i -> topic + " " + mark + "-" + i).collect(Collectors.toSet());
    }

    private static <T> void await(String what, T wanted, Callable<T> read) throws Exception {
        var deadline = Instant.now().plus(PATIENCE);
        T seen = read.call();
        while (!seen.equals(wanted) && Instant.now().isBefore(deadline)) seen = read.call();
        expect(what, wanted, seen);
    }

    private static void expect(String what, Object wanted, Object seen) {
        if (!wanted.equals(seen)) throw new AssertionError(what + ": expected " + wanted + ", found " + seen);
    }
}
