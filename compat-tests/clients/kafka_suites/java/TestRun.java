package muir.suites;

import java.io.*;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** One run of one test, with the state that parallel tests must not share. The threads of the test inherit it. */
final class TestRun {
    private static final int FIRST_PORT = 26000, PORTS = 4000;
    private static final Set<Integer> TAKEN = new HashSet<>();
    private static int nextPort;
    private static final TestRun NONE = new TestRun(null);
    private static final InheritableThreadLocal<TestRun> CURRENT = new InheritableThreadLocal<>();

    final Path folder;
    final List<Node> nodes = new CopyOnWriteArrayList<>();
    final Exits exits = new Exits();
    final AtomicInteger keys = new AtomicInteger();
    /** The test's own method has returned: nodes need no orderly stop. */
    volatile boolean hasEnded;
    volatile String unsupportedReason, crash;
    private final List<Integer> ports = new ArrayList<>();
    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final Map<Stream, PrintStream> redirected = new ConcurrentHashMap<>();

    private TestRun(Path folder) { this.folder = folder; }

    static TestRun current() { return Objects.requireNonNullElse(CURRENT.get(), NONE); }

    static TestRun begin(Path folder) throws IOException {
        delete(folder);
        Files.createDirectories(folder);
        CURRENT.set(new TestRun(folder));
        FakeMetrics.register();
        return current();
    }

    void markUnsupported(String reason) {
        if (unsupportedReason == null) unsupportedReason = reason;
    }

    int port() {
        synchronized (TAKEN) {
            int port;
            do port = FIRST_PORT + nextPort++ % PORTS;
            while (!TAKEN.add(port));
            ports.add(port);
            return port;
        }
    }

    void end() throws IOException {
        hasEnded = true;
        for (Node n : nodes) n.kill();
        synchronized (TAKEN) { ports.forEach(TAKEN::remove); }
        if (printed.size() > 0) Files.write(folder.resolve("printed.txt"), printed.toByteArray());
        CURRENT.remove();
    }

    static void delete(Path path) throws IOException {
        if (!Files.exists(path)) return;
        try (var all = Files.walk(path)) {
            all.sorted(Comparator.reverseOrder()).forEach(p -> p.toFile().delete());
        }
    }

    /** System.out or System.err: writes where the test of the thread has redirected it. */
    static final class Stream extends PrintStream implements Consumer<PrintStream> {
        Stream() { super(OutputStream.nullOutputStream()); }

        private OutputStream target() {
            PrintStream own = current().redirected.get(this);
            return own != null ? own : current().printed.size() < 1 << 20 ? current().printed : OutputStream.nullOutputStream();
        }

        @Override
        public void accept(PrintStream to) {
            if (to == this) current().redirected.remove(this);
            else current().redirected.put(this, to);
        }
        @Override
        public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
        }
        @Override
        public void write(byte[] b, int from, int count) {
            try {
                target().write(b, from, count);
            } catch (IOException e) {
                setError();
            }
        }
        @Override
        public void flush() {
            try {
                target().flush();
            } catch (IOException e) {
                setError();
            }
        }
        @Override
        public void close() {}
    }

    /** Replaces Kafka's class Exit, with which a test catches the exit of a tool. */
    static final class Exits implements Dispatcher.Fake {
        private volatile Object exit, halt;

        void setExitProcedure(Object p) { exit = p; }
        void setHaltProcedure(Object p) { halt = p; }
        void resetExitProcedure() { exit = null; }
        void resetHaltProcedure() { halt = null; }
        void exit(int code) throws Throwable { exit(code, null); }
        void halt(int code) throws Throwable { halt(code, null); }
        void exit(int code, String message) throws Throwable { run(exit, code, message); }
        void halt(int code, String message) throws Throwable { run(halt, code, message); }
        @Override
        public Object other(Method shutdownHooks, Object[] arguments) {
            return null;
        }

        private static void run(Object procedure, int code, String message) throws Throwable {
            if (procedure == null) throw new IllegalStateException("exit " + code + ": " + message);
            Method m = procedure.getClass().getMethod("execute", int.class, String.class);
            m.setAccessible(true);
            try {
                m.invoke(procedure, code, message);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }
    }
}
