package muir.compat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

/** One instance of a Kafka Streams application, with stores in memory.  An error in it fails every later wait. */
final class StreamsInstance implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    final KafkaStreams streams;
    private final AtomicReference<Throwable> failure = new AtomicReference<>();

    StreamsInstance(Target target, String application, String protocol, Topology topology, Map<String, String> more)
            throws Exception {
        var settings = new Properties();
        settings.put("bootstrap.servers", target.bootstrap);
        settings.put("application.id", application);
        settings.put("group.protocol", protocol);
        settings.put("state.dir", Files.createTempDirectory(target.data.getParent(), "state").toString());
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        settings.put("dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class);
        settings.put("commit.interval.ms", "100");
        if (protocol.equals("classic")) {
            settings.put("heartbeat.interval.ms", "200");
        }
        settings.putAll(more);
        streams = new KafkaStreams(topology, settings);
        streams.setUncaughtExceptionHandler(thrown -> {
            failure.compareAndSet(null, thrown);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }

    /** Returns `active+standby`, the numbers of its tasks, or its state while it is not running. */
    String tasks() {
        if (streams.state() != KafkaStreams.State.RUNNING) {
            return streams.state().name();
        }
        var thread = streams.metadataForLocalThreads().iterator().next();
        return thread.activeTasks().size() + "+" + thread.standbyTasks().size();
    }

    /** Returns when `read` returns `wanted`. */
    void await(String what, Object wanted, Callable<Object> read) throws Exception {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        for (Object seen = read.call(); !wanted.equals(seen); seen = read.call()) {
            if (failure.get() != null) {
                throw new IllegalStateException("the application has failed", failure.get());
            }
            Checks.expect(System.nanoTime() < deadline, "%s: wanted %s, saw %s", what, wanted, seen);
            Thread.sleep(50);
        }
    }

    /** Does nothing if the instance has stopped. */
    void stop(CloseOptions.GroupMembershipOperation operation) {
        var options = CloseOptions.groupMembershipOperation(operation);
        Checks.expect(streams.close(options.withTimeout(PATIENCE)), "the application did not stop");
    }

    @Override
    public void close() {
        stop(CloseOptions.GroupMembershipOperation.LEAVE_GROUP);
    }
}
