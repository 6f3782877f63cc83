package muir.compat;

import java.util.regex.Pattern;

/**
 * Kafka's tools on consumer groups of KIP-848, share groups and their feature levels, against the broker at
 * MUIR_BOOTSTRAP: one process for all.  An argument selects checks by a regular expression.
 */
public final class GroupTypeTools {
    private GroupTypeTools() {}

    public static void main(String[] arguments) {
        var checks = new Checks();
        int failed;
        try (var target = Target.fromEnvironment()) {
            new ConsumerGroupToolChecks(target).addTo(checks);
            new ShareGroupToolChecks(target).addTo(checks);
            new FeatureLevelChecks(target).addTo(checks);
            failed = checks.run(Pattern.compile(arguments.length > 0 ? arguments[0] : ""));
        }
        System.out.flush();
        Runtime.getRuntime().halt(failed == 0 ? 0 : 1);
    }
}
