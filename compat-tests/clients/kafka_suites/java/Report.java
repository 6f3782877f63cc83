package muir.suites;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Begins and ends each run of one method, and prints its result. The folder of a run is kept unless the run passes. */
final class Report implements TestExecutionListener {
    private static final int REASON_LENGTH_MAX = 400;
    private static final int CAUSES_MAX = 10;

    private final String suite;
    private final String methodId;
    private final Path folder;
    private long startMs;

    Report(String suite, String methodId, Path folder) {
        this.suite = suite;
        this.methodId = methodId;
        this.folder = folder;
    }

    /** Prints the state, suite, test, reason and milliseconds, separated by tabs. results.py defines the states. */
    void print(String state, String id, String reason) {
        String line = reason.substring(0, Math.min(reason.length(), REASON_LENGTH_MAX)).replaceAll("\\s+", " ");
        long ms = startMs == 0 ? 0 : System.currentTimeMillis() - startMs;
        RunTests.OUT.println(String.join("\t", state, suite, Selection.nameOf(id), line, Long.toString(ms)));
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        if (reason.equals(Selection.NOT_SELECTED)) return;
        print(reason.equals(Selection.EXCLUDED) ? "EXCLUDED" : "SKIP", test.isTest() ? test.getUniqueId() : methodId, reason);
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (!test.isTest()) return;
        startMs = System.currentTimeMillis();
        try {
            TestRun.begin(folder.resolve(Selection.nameOf(test.getUniqueId()).replace("]", "").replaceAll("[^\\w.]+", "-")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Thread.interrupted();
        Throwable thrown = result.getThrowable().orElse(null);
        String state = thrown == null ? "PASS" : result.getStatus() == TestExecutionResult.Status.ABORTED ? "SKIP" : "FAIL";
        String reason = thrown == null ? "" : summary(thrown);
        if (!test.isTest()) {
            if (thrown != null) print(state, methodId, reason);
            return;
        }
        TestRun run = TestRun.current();
        try {
            end(run, thrown);
        } catch (IOException e) {
            reason += " " + e;
        }
        if (run.crash != null) print("CRASH", test.getUniqueId(), run.crash);
        else if (thrown != null && run.unsupportedReason != null) print("UNSUPPORTED", test.getUniqueId(), run.unsupportedReason);
        else print(state, test.getUniqueId(), reason);
    }

    private static void end(TestRun run, Throwable thrown) throws IOException {
        run.end();
        if (thrown != null) {
            try (PrintWriter trace = new PrintWriter(run.folder.resolve("failure.txt").toFile())) {
                thrown.printStackTrace(trace);
            }
        } else if (run.crash == null && !Boolean.getBoolean("suites.keep")) {
            TestRun.delete(run.folder);
        }
    }

    private static String summary(Throwable thrown) {
        String text = thrown.getClass().getSimpleName() + ": " + thrown.getMessage();
        Throwable root = thrown;
        for (int i = 0; i < CAUSES_MAX && root.getCause() != null; i++) root = root.getCause();
        return text.contains(String.valueOf(root.getMessage())) ? text : text + ", caused by " + root;
    }
}
