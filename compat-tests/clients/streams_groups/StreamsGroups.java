package muir.compat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * Kafka Streams with both group protocols, and kafka-streams-groups, against the broker at MUIR_BOOTSTRAP.  An argument
 * selects checks by a regular expression.  streams_test.py starts the broker that they need.
 */
public final class StreamsGroups {
    private static final int PARTITIONS = 2;

    private final Target target;

    private StreamsGroups(Target target) {
        this.target = target;
    }

    public static void main(String[] arguments) {
        var checks = new Checks();
        int failed;
        try (var target = Target.fromEnvironment()) {
            var groups = new StreamsGroups(target);
            for (String protocol : List.of("streams", "classic")) {
                checks.add(protocol + ": a standby takes over a word count", () -> groups.standbyTakesOver(protocol));
                checks.add(protocol + ": a windowed join with exactly-once", () -> groups.join(protocol));
            }
            checks.add("streams: kafka-streams-groups", groups::tool);
            checks.add("both: an application changes its protocol and keeps its offsets", groups::changeProtocol);
            checks.add("turn: a static member continues in the group that another broker has written", groups::takeTurn);
            failed = checks.run(Pattern.compile(arguments.length > 0 ? arguments[0] : ""));
        }
        System.out.flush();
        Runtime.getRuntime().halt(failed == 0 ? 0 : 1);
    }

    /** Has two stateless and two stateful tasks. */
    private Topology wordCount(String application) throws Exception {
        if (!target.admin.listTopics().names().get().contains(application + "-in")) {
            target.create(application + "-in", PARTITIONS, Map.of());
            target.create(application + "-out", 1, Map.of());
        }
        var builder = new StreamsBuilder();
        builder.<String, String>stream(application + "-in")
            .flatMapValues(line -> List.of(line.split(" ")))
            .groupBy((key, word) -> word)
            .count(Materialized.as("counts"))
            .toStream()
            .mapValues(count -> count.toString())
            .to(application + "-out");
        return builder.build();
    }

    private void send(String topic, Map<String, String> records) throws Exception {
        try (var producer = target.producer(Map.of())) {
            for (var entry : records.entrySet()) {
                producer.send(new ProducerRecord<>(topic, entry.getKey().getBytes(StandardCharsets.UTF_8),
                    entry.getValue().getBytes(StandardCharsets.UTF_8))).get();
            }
        }
    }

    /** Waits until these are the last values of the keys in the output of an application. */
    private void awaitOutput(StreamsInstance instance, String application, Map<String, String> wanted) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", target.bootstrap, "auto.offset.reset", "earliest",
            "isolation.level", "read_committed", "fetch.max.wait.ms", "50");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(application + "-out", 0)));
            var last = new TreeMap<String, String>();
            instance.await("the output", wanted, () -> {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> last.put(record.key(), record.value()));
                return last;
            });
        }
    }

    private long committed(String application) throws Exception {
        return target.admin.listConsumerGroupOffsets(application).partitionsToOffsetAndMetadata().get().entrySet().stream()
            .filter(entry -> entry.getKey().topic().equals(application + "-in"))
            .map(Map.Entry::getValue).mapToLong(OffsetAndMetadata::offset).sum();
    }

    private void standbyTakesOver(String protocol) throws Exception {
        String application = "words-" + protocol;
        Topology topology = wordCount(application);
        var standby = new AlterConfigOp(new ConfigEntry("streams.num.standby.replicas", "1"), AlterConfigOp.OpType.SET);
        Map<ConfigResource, Collection<AlterConfigOp>> change =
            Map.of(new ConfigResource(ConfigResource.Type.GROUP, application), List.of(standby));
        target.admin.incrementalAlterConfigs(change).all().get();
        // Nothing connects to the endpoints.  They only name the instances.
        try (var first = new StreamsInstance(target, application, protocol, topology,
                 Map.of("num.standby.replicas", "1", "application.server", "localhost:1"));
             var second = new StreamsInstance(target, application, protocol, topology,
                 Map.of("num.standby.replicas", "1", "application.server", "localhost:2"))) {
            first.await("the tasks", "2+1 2+1", () -> first.tasks() + " " + second.tasks());
            first.await("the endpoints that have the store", 2, () -> first.streams.streamsMetadataForStore("counts").size());
            send(application + "-in", Map.of("1", "to be or not to be", "2", "be quick"));
            awaitOutput(first, application, Map.of("to", "2", "be", "3", "or", "1", "not", "1", "quick", "1"));
            first.stop(GroupMembershipOperation.LEAVE_GROUP);
            second.await("the tasks", "4+0", second::tasks);
            send(application + "-in", Map.of("3", "to be or not quick"));
            awaitOutput(second, application, Map.of("to", "3", "be", "4", "or", "2", "not", "2", "quick", "2"));
        }
    }

    /** The repartition topic of the orders must get the partition count of the payments, not that of the orders. */
    private void join(String protocol) throws Exception {
        String application = "join-" + protocol;
        target.create(application + "-orders", 3, Map.of());
        target.create(application + "-payments", PARTITIONS, Map.of());
        target.create(application + "-out", 1, Map.of());
        var builder = new StreamsBuilder();
        builder.<String, String>stream(application + "-orders")
            .selectKey((key, order) -> order.substring(0, 1))
            .join(builder.<String, String>stream(application + "-payments"), (order, payment) -> order + "/" + payment,
                JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofHours(1)))
            .to(application + "-out");
        Map<String, String> settings = Map.of("processing.guarantee", "exactly_once_v2");
        send(application + "-orders", Map.of("1", "apple", "2", "bread", "3", "cheese", "4", "dates"));
        try (var instance = new StreamsInstance(target, application, protocol, builder.build(), settings)) {
            send(application + "-payments", Map.of("a", "10", "b", "20"));
            awaitOutput(instance, application, Map.of("a", "apple/10", "b", "bread/20"));
        }
        // The next instance restores the open orders from the changelogs.
        try (var instance = new StreamsInstance(target, application, protocol, builder.build(), settings)) {
            send(application + "-payments", Map.of("c", "30", "d", "40"));
            awaitOutput(instance, application, Map.of("a", "apple/10", "b", "bread/20", "c", "cheese/30", "d", "dates/40"));
        }
    }

    private void changeProtocol() throws Exception {
        String application = "changing";
        Topology topology = wordCount(application);
        int count = 0;
        for (String protocol : List.of("classic", "streams", "classic")) {
            try (var instance = new StreamsInstance(target, application, protocol, topology, Map.of())) {
                instance.await("the tasks", "4+0", instance::tasks);
                send(application + "-in", Map.of("1", "word"));
                awaitOutput(instance, application, Map.of("word", Integer.toString(++count)));
            }
            Checks.expectEqual(committed(application), (long) count, "the committed offsets");
        }
    }

    /** Returns what the records of a group with one member contain. */
    private String describe(String application) throws Exception {
        var group = target.admin.describeStreamsGroups(List.of(application)).all().get().get(application);
        var member = group.members().iterator().next();
        return List.of(group.groupEpoch(), group.targetAssignmentEpoch(), group.subtopologies().size(), group.members().size(),
            member.memberId(), member.memberEpoch(), member.instanceId(), member.processId(), member.userEndpoint(),
            member.assignment(), member.targetAssignment()).toString();
    }

    /** Runs once for each broker that is started on the same directory.  Each turn counts the word once more. */
    private void takeTurn() throws Exception {
        String application = "turns";
        Path lastSeen = target.data.resolveSibling("group.txt");
        long count = 1;
        if (Files.exists(lastSeen)) {
            Checks.expectEqual(describe(application), Files.readString(lastSeen), "the loaded group");
            count += committed(application);
            Checks.expect(count > 1, "the committed offsets are lost");
        }
        Map<String, String> settings = Map.of("group.instance.id", "one", "application.server", "localhost:1");
        try (var instance = new StreamsInstance(target, application, "streams", wordCount(application), settings)) {
            instance.await("the tasks", "4+0", instance::tasks);
            send(application + "-in", Map.of("1", "word"));
            awaitOutput(instance, application, Map.of("word", Long.toString(count)));
            instance.stop(GroupMembershipOperation.REMAIN_IN_GROUP);
        }
        Files.writeString(lastSeen, describe(application));
    }

    private Tool.Outcome run(String arguments) throws Exception {
        return target.tool("org.apache.kafka.tools.streams.StreamsGroupCommand", arguments.split(" ")).run();
    }

    /** Expects a line of the output that begins with these words. */
    private static void expectRow(Tool.Outcome outcome, String words) {
        var rows = new ArrayList<String>();
        outcome.succeeded().lines().forEach(line -> rows.add(line.replaceAll("\\s+", " ")));
        Checks.expect(rows.stream().anyMatch(Pattern.compile("^" + words).asPredicate()), "%s should print `%s`, printed\n%s",
            outcome.command(), words, outcome.out());
    }

    private void tool() throws Exception {
        String application = "shown";
        String describe = "--describe --group shown";
        try (var instance = new StreamsInstance(target, application, "streams", wordCount(application), Map.of())) {
            // The tool resets a topic only if each partition has an offset.  These keys go to both partitions.
            send("shown-in", Map.of("1", "one", "2", "two"));
            awaitOutput(instance, application, Map.of("one", "1", "two", "1"));
            instance.await("the committed offsets", 2L, () -> committed(application));
            instance.await("the description", true, () -> run(describe + " --topology").out().contains("KSTREAM-AGGREGATE"));
            expectRow(run("--list"), "shown$");
            expectRow(run("--list --state"), "shown Stable$");
            expectRow(run(describe), "shown shown-in \\d 0$");
            expectRow(run(describe + " --offsets --verbose"), "shown shown-in \\d 1 \\S+ 1 0$");
            expectRow(run(describe + " --state"), "shown .* sticky Stable 1$");
            expectRow(run(describe + " --state --verbose"), "shown .* Stable (\\d+) \\1 1$");
            expectRow(run(describe + " --members"), "shown .* ACTIVE: 0:\\[0,1\\]; 1:\\[0,1\\]");
            expectRow(run(describe + " --members --verbose"), "shown .* streams .* TARGET-ACTIVE: 0:\\[0,1\\]; 1:\\[0,1\\]");
            run("--delete --group shown").prints("not EMPTY");
        }
        expectRow(run("--list --state Empty"), "shown Empty$");
        expectRow(run("--reset-offsets --group shown --input-topic shown-in --to-earliest --execute"), "shown shown-in 1 0$");
        Checks.expectEqual(committed(application), 0L, "the committed offsets after the reset");
        run("--reset-offsets --group shown --input-topic shown-in --to-latest --execute").succeeded();
        Checks.expectEqual(committed(application), 2L, "the committed offsets after the second reset");
        run("--delete-offsets --group shown --input-topic shown-in").succeeded();
        Checks.expectEqual(committed(application), 0L, "the committed offsets after their deletion");
        run("--delete --group shown --delete-all-internal-topics").succeeded().prints("was successful");
        Checks.expect(!run("--list").succeeded().lines().contains("shown"), "the group is still listed");
        Set<String> topics = target.admin.listTopics().names().get();
        Checks.expect(topics.stream().noneMatch(topic -> topic.startsWith("shown-counts")), "internal topics are left: %s", topics);
    }
}
