// test compat/transactions/java tier=first seconds=300 cpus=1: {broker} run --set group.initial.rebalance.delay.ms=0
//   --set offsets.topic.num.partitions=3 --set transaction.state.log.num.partitions=3 --set
//   transaction.abort.timed.out.transaction.cleanup.interval.ms=200 -- {java} -J-Dlog.level=off
//   muir.compat.TransactionTools

package muir.compat;

import java.util.regex.Pattern;

/**
 * The transactional Java producer and kafka-transactions against the broker at MUIR_BOOTSTRAP, with both values of
 * transaction.version: one process for all.  An argument selects checks by a regular expression.
 */
public final class TransactionTools {
    private TransactionTools() {}

    public static void main(String[] arguments) {
        var checks = new Checks();
        int failed;
        try (var target = Target.fromEnvironment()) {
            for (int version : new int[] {2, 1}) {
                new TransactionalProducerChecks(target, version).addTo(checks);
                new TransactionToolChecks(target, version).addTo(checks);
            }
            failed = checks.run(Pattern.compile(arguments.length > 0 ? arguments[0] : ""));
        }
        System.out.flush();
        Runtime.getRuntime().halt(failed == 0 ? 0 : 1);
    }
}
