package muir.compat;

import static muir.compat.ConsumerGroupToolChecks.GROUPS;
import static muir.compat.ConsumerGroupToolChecks.MEMBER;
import static muir.compat.ConsumerGroupToolChecks.VALUE;
import static muir.compat.ConsumerGroupToolChecks.expectListed;

import java.util.List;

/** kafka-share-groups, kafka-groups, kafka-console-share-consumer and kafka-verifiable-share-consumer on share groups. */
final class ShareGroupToolChecks {
    static final String TOOL = "consumer.group.ShareGroupCommand";
    private static final String DESCRIBE = "--describe --group GROUP";
    private static final String OFFSETS = "GROUP TOPIC PARTITION START-OFFSET LAG";
    private static final String NEW_OFFSETS = "GROUP TOPIC PARTITION NEW-OFFSET";
    private static final String STATE = "GROUP COORDINATOR \\(ID\\) STATE";
    private static final String MEMBERS = "GROUP CONSUMER-ID HOST CLIENT-ID #PARTITIONS";

    private final Target target;

    ShareGroupToolChecks(Target target) {
        this.target = target;
    }

    void addTo(Checks checks) {
        checks.add("share group: kafka-share-groups describes it in all views, and it is listed", this::describe);
        checks.add("share group: kafka-share-groups resets and deletes it only without members", this::change);
        checks.add("share group: kafka-console-share-consumer releases and accepts", this::console);
        checks.add("share group: kafka-verifiable-share-consumer rejects into a dead-letter topic", this::verifiable);
    }

    /** Returns the 20 values that kafka-console-share-consumer prints. */
    static List<String> readOnConsole(Fixture one, String options) throws Exception {
        return one.run("consumer.ConsoleShareConsumer", "--topic TOPIC --group GROUP --max-messages 20 --timeout-ms 40000 "
            + "--command-property fetch.max.wait.ms=50 " + options).succeeded().prints("Processed a total of 20 messages").lines();
    }

    /** The stored start offset may be behind, so only the lag is certain. */
    static void expectNoLag(Fixture one) throws Exception {
        one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 \\d+ 0", "g t 1 \\d+ 0");
    }

    private void describe() throws Exception {
        var one = new Fixture(target).fromEarliest();
        try (var consumer = one.shareConsumer()) {
            Fixture.readAll(consumer);
            expectNoLag(one);
            one.expectTable(TOOL, DESCRIBE + " --offsets --verbose", "GROUP TOPIC PARTITION LEADER-EPOCH START-OFFSET LAG",
                "g t 0 0 \\d+ 0", "g t 1 0 \\d+ 0");
            one.expectTable(TOOL, DESCRIBE + " --members", MEMBERS + " ASSIGNMENT", "g " + MEMBER + " 2 t:0,1");
            one.expectTable(TOOL, DESCRIBE + " --members --verbose", MEMBERS + " MEMBER-EPOCH ASSIGNMENT", "g " + MEMBER + " 2 \\d+ t:0,1");
            one.expectTable(TOOL, DESCRIBE + " --state", STATE + " #MEMBERS", "g " + Fixture.COORDINATOR + " Stable 1");
            one.expectTable(TOOL, DESCRIBE + " --state --verbose", STATE + " GROUP-EPOCH ASSIGNMENT-EPOCH #MEMBERS",
                "g " + Fixture.COORDINATOR + " Stable (\\d+) \\1 1");
            expectLists(one);
        }
        one.produce();
        one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 \\d+ 10", "g t 1 \\d+ 10");
        one.expectTable(TOOL, DESCRIBE + " --state", STATE + " #MEMBERS", "g " + Fixture.COORDINATOR + " Empty 0");
        one.run(TOOL, DESCRIBE + " --members").prints("Share group '" + one.group + "' has no active members.");
        one.run(ConsumerGroupToolChecks.TOOL, DESCRIBE).prints("Group " + one.group + " is not a consumer group.");
    }

    private static void expectLists(Fixture one) throws Exception {
        expectListed(one, TOOL, "", "g");
        expectListed(one, TOOL, "--state", "g Stable");
        expectListed(one, TOOL, "--state empty", null);
        for (String options : List.of("", "--share", "--group-type share", "--protocol share")) {
            expectListed(one, GROUPS, options, "g Share share");
        }
        expectListed(one, GROUPS, "--consumer", null);
        expectListed(one, ConsumerGroupToolChecks.TOOL, "", null);
    }

    private void change() throws Exception {
        var one = new Fixture(target);
        String reset = "--reset-offsets --group GROUP --topic TOPIC ";
        // A reset creates the group.  Without it the group would begin at the end.
        one.expectTable(TOOL, reset + "--to-earliest --execute", NEW_OFFSETS, "g t 0 0", "g t 1 0");
        one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 0 10", "g t 1 0 10");
        try (var consumer = one.shareConsumer()) {
            Fixture.readAll(consumer);
            one.run(TOOL, reset + "--to-earliest --execute").prints("Share group '" + one.group + "' is not empty.");
            one.run(TOOL, "--delete-offsets --group GROUP --topic TOPIC").prints("The group is not empty.");
            one.run(TOOL, "--delete --group GROUP").prints("is not EMPTY.");
        }
        one.expectTable(TOOL, DESCRIBE + " --state", STATE + " #MEMBERS", "g " + Fixture.COORDINATOR + " Empty 0");
        one.expectTable(TOOL, reset + "--to-earliest --dry-run", NEW_OFFSETS, "g t 0 0", "g t 1 0");
        expectNoLag(one);
        one.expectTable(TOOL, reset + "--to-offset 4 --execute", NEW_OFFSETS, "g t 0 4", "g t 1 4");
        one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 4 6", "g t 1 4 6");
        one.expectTable(TOOL, "--reset-offsets --group GROUP --all-topics --to-latest --execute", NEW_OFFSETS, "g t 0 10", "g t 1 10");
        one.expectTable(TOOL, DESCRIBE, OFFSETS, "g t 0 10 0", "g t 1 10 0");
        one.expectTable(TOOL, reset + "--to-datetime 2020-01-01T00:00:00.000 --execute", NEW_OFFSETS, "g t 0 0", "g t 1 0");
        Fixture.expectEachValueOnce(readOnConsole(one, ""));
        delete(one);
    }

    private static void delete(Fixture one) throws Exception {
        one.expectTable(TOOL, "--delete-offsets --group GROUP --topic TOPIC", "TOPIC STATUS", "t Successful");
        one.run(TOOL, DESCRIBE).prints("Share group '" + one.group + "' has no offset information.");
        one.run(TOOL, "--delete --group GROUP").succeeded().prints("was successful.");
        expectListed(one, GROUPS, "", null);
        one.run(TOOL, DESCRIBE).prints("Group " + one.group + " not found.");
    }

    private void console() throws Exception {
        var one = new Fixture(target).fromEarliest();
        readOnConsole(one, "--release");
        Fixture.expectEachValueOnce(readOnConsole(one, ""));
        expectNoLag(one);
    }

    private void verifiable() throws Exception {
        var one = new Fixture(target).fromEarliest();
        String deadLetters = one.addDeadLetterTopic();
        var outcome = one.run("VerifiableShareConsumer", "--topic TOPIC --group-id GROUP --verbose --max-messages 20 "
            + "--acknowledgement-mode sync --ack-pattern accept,accept,accept,accept,reject").succeeded();
        Checks.expect(!outcome.out().contains("\"success\":false"), "an acknowledgement failed:\n%s", outcome.out());
        Fixture.expectEachValueOnce(VALUE.matcher(outcome.out()).results().map(found -> found.group(1)).toList());
        expectNoLag(one);
        Fixture.await("four dead letters", () -> one.valuesOf(deadLetters).size() >= 4);
        Checks.expectEqual(one.valuesOf(deadLetters).stream().sorted().toList(), List.of("18", "19", "8", "9"), "dead letters");
    }
}
