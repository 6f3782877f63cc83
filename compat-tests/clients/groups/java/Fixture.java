package muir.compat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** What one check works with: a new topic with the values 0 to 19 in two partitions, and the name of a new group. */
final class Fixture {
    static final int PARTITIONS = 2;
    static final int RECORDS = 20;
    static final Duration POLL = Duration.ofMillis(50);
    static final String COORDINATOR = "127.0.0.1:\\d+ \\(1\\)";
    private static final Duration WAIT_MAX = Duration.ofSeconds(40);

    final Target target;
    final String topic;
    final String group;

    Fixture(Target target) throws Exception {
        this.target = target;
        topic = target.topic("values", PARTITIONS);
        group = "of-" + topic;
        produce();
    }

    /** Appends the values once more. */
    void produce() {
        try (var producer = target.producer(Map.of())) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord<>(topic, i % PARTITIONS, null, Integer.toString(i).getBytes()));
            }
        }
    }

    static void expectEachValueOnce(List<String> values) {
        Checks.expectEqual(values.stream().map(Integer::valueOf).sorted().toList(), IntStream.range(0, RECORDS).boxed().toList(), "values");
    }

    void configureGroup(String key, String value) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        target.admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
        await(key, () -> value.equals(target.admin.describeConfigs(List.of(resource)).all().get().get(resource).get(key).value()));
    }

    /** Lets the share group begin with the first record. */
    Fixture fromEarliest() throws Exception {
        configureGroup("share.auto.offset.reset", "earliest");
        return this;
    }

    /** Creates a dead-letter topic for the share group, and returns its name. */
    String addDeadLetterTopic() throws Exception {
        String name = target.topic("dlq.values", 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        configureGroup("errors.deadletterqueue.topic.name", name);
        configureGroup("errors.deadletterqueue.copy.record.enable", "true");
        return name;
    }

    List<String> valuesOf(String deadLetterTopic) {
        return Reader.all(target.bootstrap, deadLetterTopic, 1).stream().map(record -> new String(record.value())).toList();
    }

    private Map<String, Object> settings(Map<String, String> more) {
        var all = new HashMap<String, Object>(Map.of("bootstrap.servers", target.bootstrap, "group.id", group, "client.id", "the-client",
            "fetch.max.wait.ms", "50", "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));
        all.putAll(more);
        return all;
    }

    /** Returns a consumer that has subscribed.  It uses KIP-848 unless `more` says otherwise. */
    KafkaConsumer<String, String> consumer(Map<String, String> more) {
        var all = new HashMap<>(Map.of("group.protocol", "consumer", "auto.offset.reset", "earliest", "enable.auto.commit", "false"));
        all.putAll(more);
        var consumer = new KafkaConsumer<String, String>(settings(all));
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    KafkaShareConsumer<String, String> shareConsumer() {
        var consumer = new KafkaShareConsumer<String, String>(settings(Map.of()));
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    /** Reads each value once, and commits. */
    static void readAll(KafkaConsumer<String, String> consumer) throws Exception {
        var values = new ArrayList<String>();
        await("all records", () -> {
            consumer.poll(POLL).forEach(record -> values.add(record.value()));
            return values.size() >= RECORDS;
        });
        expectEachValueOnce(values);
        consumer.commitSync();
    }

    /** Reads each value once, and accepts it. */
    static void readAll(KafkaShareConsumer<String, String> consumer) throws Exception {
        var values = new ArrayList<String>();
        await("all records", () -> {
            consumer.poll(POLL).forEach(record -> values.add(record.value()));
            consumer.commitSync().forEach((place, error) -> Checks.expect(error.isEmpty(), "%s: %s", place, error));
            return values.size() >= RECORDS;
        });
        expectEachValueOnce(values);
    }

    /** Runs a tool.  In `arguments`, which are separated by blanks, GROUP and TOPIC stand for those of the fixture. */
    Tool.Outcome run(String mainClass, String arguments) throws Exception {
        return target.tool("org.apache.kafka.tools." + mainClass, arguments.replace("GROUP", group).replace("TOPIC", topic).split(" ")).run();
    }

    /** Returns the table that a tool printed, with one blank between columns, and `g` and `t` for the group and the topic. */
    List<String> rows(String mainClass, String arguments) throws Exception {
        return run(mainClass, arguments).succeeded().lines().stream()
            .map(line -> line.replaceAll("\\s+", " ").replaceAll(group + "\\b", "g").replaceAll("\\b" + topic + "\\b", "t")).toList();
    }

    /** Runs the tool until its table is as `patterns` say: the head, then the rows in sorted order. */
    void expectTable(String mainClass, String arguments, String... patterns) throws Exception {
        var rows = new ArrayList<String>();
        Callable<Boolean> matches = () -> {
            rows.clear();
            rows.addAll(rows(mainClass, arguments));
            rows.subList(Math.min(1, rows.size()), rows.size()).sort(null);
            return String.join("\n", rows).matches(String.join("\n", patterns));
        };
        Checks.expect(becomesTrue(matches), "%s: wanted %s, saw %s", arguments, List.of(patterns), rows);
    }

    static void await(String what, Callable<Boolean> condition) throws Exception {
        Checks.expect(becomesTrue(condition), "not within %d s: %s", WAIT_MAX.toSeconds(), what);
    }

    private static boolean becomesTrue(Callable<Boolean> condition) throws Exception {
        long began = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - began > WAIT_MAX.toNanos()) {
                return false;
            }
            Thread.sleep(POLL.toMillis());
        }
        return true;
    }
}
