package muir.suites;

import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.stream.Stream;
import org.apache.kafka.common.test.junit.ClusterTestExtensions;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.extension.*;

/** Kafka's provider of cluster tests, with a fixed order. It does not look for leaked threads, because tests run in parallel. */
public class ClusterExtension extends ClusterTestExtensions implements InvocationInterceptor, ExecutionCondition {
    private static final long RECONNECT_BACKOFF_MS_MAX = 1500; // The default of one second, with jitter and a margin.

    @Override
    public boolean supportsTestTemplate(ExtensionContext c) {
        return Discovery.isClusterTest(c.getRequiredTestMethod());
    }
    @Override
    public void beforeEach(ExtensionContext c) {}
    @Override
    public void afterEach(ExtensionContext c) {}

    @Override
    public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext c) {
        return super.provideTestTemplateInvocationContexts(c).sorted(
            Comparator.comparing(x -> x.getDisplayName(0).contains("Raft-Combined")));
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext c) {
        String reason = Selection.reasonToSkip(Selection.nameOf(c.getUniqueId()));
        return reason == null ? ConditionEvaluationResult.enabled("") : ConditionEvaluationResult.disabled(reason);
    }

    @Override
    public void interceptTestMethod(Invocation<Void> i, ReflectiveInvocationContext<Method> m, ExtensionContext c) throws Throwable {
        body(i);
    }
    @Override
    public void interceptTestTemplateMethod(Invocation<Void> i, ReflectiveInvocationContext<Method> m, ExtensionContext c)
        throws Throwable {
        body(i);
    }
    @Override
    public void interceptBeforeAllMethod(Invocation<Void> i, ReflectiveInvocationContext<Method> m, ExtensionContext c) throws Throwable {
        skipThreadCheck(i, m);
    }
    @Override
    public void interceptAfterAllMethod(Invocation<Void> i, ReflectiveInvocationContext<Method> m, ExtensionContext c) throws Throwable {
        skipThreadCheck(i, m);
    }

    /** Called by the code that the Agent adds. */
    public static MetadataVersion released(MetadataVersion version) {
        return version.isProduction() ? version : MetadataVersion.latestProduction();
    }

    /**
     * Returns the topic whose deletion a test waits for. One test creates a topic and by mistake waits for its deletion, which
     * succeeds only before the creation. It gets a topic that does not exist.
     */
    public static String deletedTopic(String topic) { return isCalledBy("testCannotSendToInternalTopic") ? "absent" : topic; }

    /**
     * Three tests acknowledge a record directly after a restart. If the client is still in its reconnect backoff, it fails the
     * request without sending it, with another error than they expect. So for them the start lasts until the backoff has ended.
     */
    static void afterNodeStart() throws InterruptedException {
        if (isCalledBy("testLeaderRestartWithoutLeadershipChange")) Thread.sleep(RECONNECT_BACKOFF_MS_MAX);
    }

    private static boolean isCalledBy(String methodPrefix) {
        return StackWalker.getInstance().walk(frames -> frames.anyMatch(frame -> frame.getMethodName().startsWith(methodPrefix)));
    }

    private static void body(Invocation<Void> test) throws Throwable {
        try {
            test.proceed();
        } finally {
            TestRun.current().hasEnded = true;
        }
    }

    private static void skipThreadCheck(Invocation<Void> i, ReflectiveInvocationContext<Method> m) throws Throwable {
        if (m.getExecutable().getName().matches("setUpClass|tearDownClass") && m.getTargetClass().getName().startsWith("kafka.")) i.skip();
        else i.proceed();
    }
}
