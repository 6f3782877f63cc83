package muir.compat;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** What clients see when kafka-features lowers and raises the features of groups. */
final class FeatureLevelChecks {
    private static final String TOOL = "org.apache.kafka.tools.FeatureCommand";

    private final Target target;

    FeatureLevelChecks(Target target) {
        this.target = target;
    }

    void addTo(Checks checks) {
        checks.add("features: a new directory has the levels of all types of groups", this::formatted);
        checks.add("features: group.version 0 stops consumers of KIP-848, but no classic ones", this::groupVersion);
        checks.add("features: share.version 0 stops share consumers, and only 2 has dead letters", this::shareVersion);
        checks.add("features: streams.version 0 refuses requests about streams groups", this::streamsVersion);
    }

    private String level(String feature) throws Exception {
        return target.tool(TOOL, "describe").run().succeeded().lines().stream().filter(line -> line.contains(" " + feature + " "))
            .findFirst().orElseThrow().replaceAll(".*FinalizedVersionLevel: (\\S+).*", "$1");
    }

    private void change(String command, String feature, String level) throws Exception {
        target.tool(TOOL, command, "--feature", feature + "=" + level).run().succeeded();
        Fixture.await(feature + " is " + level, () -> level(feature).equals(level));
    }

    /** Repeats `call` until it fails, which must be with `wanted`. */
    private static void expectFailure(Class<? extends KafkaException> wanted, Callable<?> call) throws Exception {
        Fixture.await(wanted.getSimpleName(), () -> {
            try {
                call.call();
                return false;
            } catch (KafkaException | ExecutionException e) {
                Checks.expect(wanted.isInstance(e) || wanted.isInstance(e.getCause()), "wanted %s, saw %s", wanted.getSimpleName(), e);
                return true;
            }
        });
    }

    private void formatted() throws Exception {
        Checks.expectEqual(List.of(level("group.version"), level("share.version"), level("streams.version")), List.of("1", "2", "1"),
            "levels of group, share and streams");
    }

    private void groupVersion() throws Exception {
        var one = new Fixture(target);
        try (var consumer = one.consumer(Map.of())) {
            Fixture.readAll(consumer);
        }
        one.produce();
        change("downgrade", "group.version", "0");
        try (var consumer = one.consumer(Map.of()); var classic = one.consumer(Map.of("group.protocol", "classic"))) {
            expectFailure(UnsupportedVersionException.class, () -> consumer.poll(Fixture.POLL));
            Fixture.readAll(classic);
            one.run(ConsumerGroupToolChecks.TOOL, "--describe --group GROUP --state").succeeded().prints("Stable");
        } finally {
            change("upgrade", "group.version", "1");
        }
        one.produce();
        try (var consumer = one.consumer(Map.of())) {
            Fixture.readAll(consumer);
        }
    }

    private void shareVersion() throws Exception {
        var one = new Fixture(target).fromEarliest();
        String deadLetters = one.addDeadLetterTopic();
        change("downgrade", "share.version", "0");
        try {
            try (var consumer = one.shareConsumer()) {
                expectFailure(UnsupportedVersionException.class, () -> consumer.poll(Fixture.POLL));
            }
            expectFailure(UnsupportedVersionException.class, () -> target.admin.describeShareGroups(List.of(one.group)).all().get());
            change("upgrade", "share.version", "1");
            Fixture.expectEachValueOnce(ShareGroupToolChecks.readOnConsole(one, "--reject"));
            ShareGroupToolChecks.expectNoLag(one);
            Checks.expectEqual(one.valuesOf(deadLetters), List.of(), "dead letters at level 1");
        } finally {
            change("upgrade", "share.version", "2");
        }
        one.produce();
        Fixture.expectEachValueOnce(ShareGroupToolChecks.readOnConsole(one, "--reject"));
        Fixture.await("all dead letters", () -> one.valuesOf(deadLetters).size() >= Fixture.RECORDS);
        Fixture.expectEachValueOnce(one.valuesOf(deadLetters));
    }

    private void streamsVersion() throws Exception {
        Callable<?> describe = () -> target.admin.describeStreamsGroups(List.of("unknown")).all().get();
        change("downgrade", "streams.version", "0");
        try {
            expectFailure(UnsupportedVersionException.class, describe);
        } finally {
            change("upgrade", "streams.version", "1");
        }
        expectFailure(GroupIdNotFoundException.class, describe);
    }
}
