package muir.suites;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** RunTests FOLDER JOBS (SUITE JAR KIND ONLY)...: runs JOBS tests at a time. Prints a line for each, and then END. */
public final class RunTests {
    static final PrintStream OUT = System.out;
    /** Limits all runs of one method together, in case a test ignores the interrupt of its own time-out. */
    private static final long METHOD_MS_MAX = 900_000;

    private RunTests() {}

    public static void main(String[] arguments) {
        System.setOut(new TestRun.Stream());
        System.setErr(new TestRun.Stream());
        try {
            runAll(arguments);
            OUT.println("END");
        } catch (Throwable e) {
            e.printStackTrace(OUT);
        }
        Runtime.getRuntime().halt(0); // Tests leave threads running.
    }

    private static void runAll(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[0]);
        Selection.read(folder);
        SharedKeys.install();
        ExecutorService pool = Executors.newFixedThreadPool(Integer.parseInt(arguments[1]));
        for (int i = 2; i < arguments.length; i += 4) {
            for (String id : Discovery.methods(arguments[i + 1], arguments[i + 2], arguments[i + 3])) {
                if (Math.floorMod(id.hashCode(), Integer.getInteger("suites.parts")) != Integer.getInteger("suites.part")) continue;
                Report report = new Report(arguments[i], id, folder);
                pool.submit(() -> runMethod(id, report));
            }
        }
        pool.shutdown();
        pool.awaitTermination(1, TimeUnit.DAYS);
    }

    private static Void runMethod(String id, Report report) throws InterruptedException {
        Thread thread =
            new Thread(() -> launcher().execute(request(List.of(DiscoverySelectors.selectUniqueId(id))), report), "suites-test");
        thread.setUncaughtExceptionHandler((failed, e) -> report.print("FAIL", id, e.toString()));
        // The console consumer counts its records in a static field, so its tests take turns.
        synchronized (id.matches(".*Console(Share)?ConsumerTest.*") ? RunTests.class : new Object()) {
            thread.start();
            thread.join(METHOD_MS_MAX);
        }
        if (thread.isAlive()) report.print("FAIL", id, "hangs at " + Arrays.toString(thread.getStackTrace()));
        return null;
    }

    static Launcher launcher() {
        return LauncherFactory.create(LauncherConfig.builder()
                .enablePostDiscoveryFilterAutoRegistration(false)
                .enableTestExecutionListenerAutoRegistration(false)
                .build());
    }

    static LauncherDiscoveryRequest request(List<? extends DiscoverySelector> selectors) {
        return LauncherDiscoveryRequestBuilder.request()
            .selectors(selectors)
            .enableImplicitConfigurationParameters(false)
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .configurationParameter("junit.jupiter.extensions.autodetection.include", ClusterExtension.class.getName())
            // Kafka's tests read their parameters from the display name.
            .configurationParameter("junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}")
            .configurationParameter("junit.jupiter.execution.timeout.default", "180 s")
            .build();
    }
}
