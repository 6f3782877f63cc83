// test compat/java-groups tier=first seconds=300 cpus=1: {broker} run --set group.initial.rebalance.delay.ms=0 --set
//   group.min.session.timeout.ms=500 -- {java} -J-Dlog.level=off muir.compat.GroupTools

package muir.compat;

import java.util.regex.Pattern;

/**
 * Classic groups of the Java clients, and the tools that look at groups, against the broker at MUIR_BOOTSTRAP: one
 * process for all.  An argument selects checks by a regular expression.
 */
public final class GroupTools {
    private GroupTools() {}

    public static void main(String[] arguments) {
        var checks = new Checks();
        int failed;
        try (var target = Target.fromEnvironment()) {
            new GroupToolChecks(target).addTo(checks);
            new ResetChecks(target).addTo(checks);
            new GroupReaderChecks(target).addTo(checks);
            new GroupChecks(target).addTo(checks);
            failed = checks.run(Pattern.compile(arguments.length > 0 ? arguments[0] : ""));
        }
        System.out.flush();
        Runtime.getRuntime().halt(failed == 0 ? 0 : 1);
    }
}
