package muir.compat;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** kafka-consumer-groups, kafka-groups and kafka-verifiable-consumer on consumer groups of KIP-848. */
final class ConsumerGroupToolChecks {
    static final String TOOL = "consumer.group.ConsumerGroupCommand";
    static final String GROUPS = "GroupsCommand";
    static final String MEMBER = "[-\\w]{22} /127.0.0.1 the-client";
    static final Pattern VALUE = Pattern.compile("\"value\":\"(\\d+)\"");
    private static final String DESCRIBE = "--describe --group GROUP";
    private static final String OFFSETS = "GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID";
    private static final String STATE = "GROUP COORDINATOR \\(ID\\) ASSIGNMENT-STRATEGY STATE";
    private static final String MEMBERS = "GROUP CONSUMER-ID HOST CLIENT-ID #PARTITIONS";
    private static final String EPOCHS = " CURRENT-EPOCH CURRENT-ASSIGNMENT TARGET-EPOCH TARGET-ASSIGNMENT";

    private final Target target;

    ConsumerGroupToolChecks(Target target) {
        this.target = target;
    }

    void addTo(Checks checks) {
        checks.add("consumer group: kafka-consumer-groups describes it in all views", this::describe);
        checks.add("consumer group: kafka-consumer-groups shows a static member and the range assignor", this::describeStatic);
        checks.add("consumer group: kafka-consumer-groups shows which members are upgraded", this::describeMixed);
        checks.add("consumer group: kafka-consumer-groups and kafka-groups list it", this::list);
        checks.add("consumer group: kafka-consumer-groups resets and deletes it only without members", this::change);
        checks.add("consumer group: kafka-verifiable-consumer reads and commits", this::verifiable);
    }

    private void describe() throws Exception {
        var one = new Fixture(target);
        try (var consumer = one.consumer(Map.of())) {
            Fixture.readAll(consumer);
            one.produce();
            one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 10 20 10 " + MEMBER, "g t 1 10 20 10 " + MEMBER);
            one.expectTable(TOOL, DESCRIBE + " --offsets --verbose", "GROUP TOPIC PARTITION LEADER-EPOCH CURRENT-OFFSET .*",
                "g t 0 0 10 20 10 " + MEMBER, "g t 1 0 10 20 10 " + MEMBER);
            one.expectTable(TOOL, DESCRIBE + " --members", MEMBERS, "g " + MEMBER + " 2");
            one.expectTable(TOOL, DESCRIBE + " --members --verbose", MEMBERS + EPOCHS, "g " + MEMBER + " 2 2 t:0,1 2 t:0,1");
            one.expectTable(TOOL, DESCRIBE + " --state", STATE + " #MEMBERS", "g " + Fixture.COORDINATOR + " uniform Stable 1");
            one.expectTable(TOOL, DESCRIBE + " --state --verbose", STATE + " GROUP-EPOCH TARGET-ASSIGNMENT-EPOCH #MEMBERS",
                "g " + Fixture.COORDINATOR + " uniform Stable 2 2 1");
        }
        one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 10 20 10 - - -", "g t 1 10 20 10 - - -");
        one.expectTable(TOOL, DESCRIBE + " --state", STATE + " #MEMBERS", "g " + Fixture.COORDINATOR + " uniform Empty 0");
        one.run(TOOL, DESCRIBE + " --members").prints("Consumer group '" + one.group + "' has no active members.");
    }

    private void describeStatic() throws Exception {
        var one = new Fixture(target);
        try (var consumer = one.consumer(Map.of("group.instance.id", "instance-7", "group.remote.assignor", "range"))) {
            Fixture.readAll(consumer);
            one.expectTable(TOOL, DESCRIBE + " --state", STATE + " #MEMBERS", "g " + Fixture.COORDINATOR + " range Stable 1");
        }
        // A static member keeps its partitions after it has closed.
        one.expectTable(TOOL, DESCRIBE + " --members", "GROUP CONSUMER-ID GROUP-INSTANCE-ID HOST CLIENT-ID #PARTITIONS",
            "g \\S+ instance-7 /127.0.0.1 the-client 2");
    }

    private void describeMixed() throws Exception {
        var one = new Fixture(target);
        try (var classic = one.consumer(Map.of("group.protocol", "classic", "client.id", "zzz", "heartbeat.interval.ms", "100"))) {
            Fixture.readAll(classic);
            try (var upgraded = one.consumer(Map.of())) {
                Fixture.await("each member has a partition", () -> {
                    Checks.expectEqual(classic.poll(Fixture.POLL).count() + upgraded.poll(Fixture.POLL).count(), 0, "records read again");
                    return classic.assignment().size() == 1 && upgraded.assignment().size() == 1;
                });
                List<String> rows = one.rows(TOOL, DESCRIBE + " --members --verbose");
                Checks.expectEqual(rows.get(0), MEMBERS + EPOCHS + " UPGRADED", "head");
                for (String pattern : List.of("g " + MEMBER + " 1 .* true", "g zzz-\\S+ /127.0.0.1 zzz 1 .* false")) {
                    Checks.expect(rows.stream().anyMatch(row -> row.matches(pattern)), "none of %s matches %s", rows, pattern);
                }
            }
            Fixture.await("the group is classic again", () -> one.rows(TOOL, "--list --type").contains("g Classic"));
        }
    }

    static void expectListed(Fixture one, String tool, String options, String row) throws Exception {
        List<String> rows = one.rows(tool, "--list " + options).stream().filter(line -> line.matches("g( .*)?")).toList();
        Checks.expectEqual(rows, row == null ? List.of() : List.of(row), tool + " --list " + options);
    }

    private void list() throws Exception {
        var one = new Fixture(target);
        try (var consumer = one.consumer(Map.of())) {
            Fixture.readAll(consumer);
            expectListed(one, TOOL, "", "g");
            expectListed(one, TOOL, "--state --type", "g Consumer Stable");
            expectListed(one, TOOL, "--state stable --type consumer", "g Consumer Stable");
            expectListed(one, TOOL, "--state empty,assigning,reconciling", null);
            expectListed(one, TOOL, "--type classic", null);
            for (String options : List.of("", "--consumer", "--group-type consumer", "--protocol consumer")) {
                expectListed(one, GROUPS, options, "g Consumer consumer");
            }
            for (String options : List.of("--share", "--streams", "--group-type classic")) {
                expectListed(one, GROUPS, options, null);
            }
            expectListed(one, ShareGroupToolChecks.TOOL, "", null);
        }
    }

    private void change() throws Exception {
        var one = new Fixture(target);
        String reset = "--reset-offsets --group GROUP --all-topics --to-earliest --execute";
        try (var consumer = one.consumer(Map.of())) {
            Fixture.readAll(consumer);
            one.run(TOOL, reset).prints("is inactive, but the current state is Stable.");
            one.run(TOOL, "--delete-offsets --group GROUP --topic TOPIC").prints("actively subscribed to it.");
            one.run(TOOL, "--delete --group GROUP").prints("The group is not empty.");
        }
        one.expectTable(TOOL, reset, "GROUP TOPIC PARTITION NEW-OFFSET", "g t 0 0", "g t 1 0");
        try (var consumer = one.consumer(Map.of("auto.offset.reset", "none"))) {
            Fixture.readAll(consumer);
        }
        one.run(TOOL, "--delete-offsets --group GROUP --topic TOPIC:1").prints("Request succeeded");
        one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 10 10 0 - - -");
        one.run(TOOL, "--delete --group GROUP").succeeded().prints("was successful.");
        expectListed(one, GROUPS, "", null);
        one.run(TOOL, DESCRIBE).prints("Group " + one.group + " not found");
    }

    private void verifiable() throws Exception {
        var one = new Fixture(target);
        var outcome = one.run("VerifiableConsumer", "--topic TOPIC --group-id GROUP --group-protocol consumer --verbose --max-messages 20")
            .succeeded().prints("partitions_assigned").prints("partitions_revoked");
        Fixture.expectEachValueOnce(VALUE.matcher(outcome.out()).results().map(found -> found.group(1)).toList());
        expectListed(one, GROUPS, "", "g Consumer consumer");
        one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 10 10 0 - - -", "g t 1 10 10 0 - - -");
    }
}
