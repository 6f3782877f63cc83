package muir.compat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * MigrationLoad FOLDER SEED STREAMS_PROTOCOL: a {@link TransactionalLoad}, and beside it an idempotent producer whose
 * records are read by a classic group, a consumer group, a share group and a Streams application.  All work until standard
 * input is closed.  These applications have the clients' default timeouts; check_applications.py describes their history.
 */
public final class MigrationLoad {
    static final String EVENTS = "events";
    static final int PARTITIONS = 6;
    static final Duration POLL = Duration.ofMillis(100);
    private static final String TRANSACTIONS_REQUEST_TIMEOUT_MS = "3000";
    private static final String TRANSACTION_VERSION = "2";
    private static final int INTERVAL_MS = 40;  // Between two records of one partition.
    private static final int MEMBERS = 2;
    private static final Duration FINISH_MAX = Duration.ofSeconds(180);

    final LoadHistory history;
    private final Map<String, Object> givenSettings = TransactionalLoad.givenSettings();
    private final AtomicLong acknowledged = new AtomicLong();
    private final Map<String, Set<String>> valuesByReader = new ConcurrentHashMap<>();
    private volatile boolean isProducing = true;
    private volatile boolean isReading = true;

    private MigrationLoad(LoadHistory history) throws IOException {
        this.history = history;
    }

    public static void main(String[] args) throws Exception {
        Path folder = Path.of(args[0]);
        try (var history = new LoadHistory(folder.resolve("applications.jsonl").toString())) {
            var load = new MigrationLoad(history);
            Thread transactions = load.start("transactions", () -> {
                TransactionalLoad.main(new String[] {folder.resolve("history.jsonl").toString(), args[1], TRANSACTIONS_REQUEST_TIMEOUT_MS,
                                                     TRANSACTION_VERSION});
                return null;
            });
            try (var counter = new EventCounter(load, folder.resolve("streams"), args[2])) {
                load.run(counter);
            }
            transactions.join();
        }
    }

    private void run(EventCounter counter) throws Exception {
        List<Thread> readers = new ArrayList<>();
        for (int number = 0; number < MEMBERS; number++) {
            boolean rejoins = number > 0;
            for (String protocol : List.of("classic", "consumer")) {
                readers.add(start(protocol, new GroupMember(this, protocol, rejoins)));
            }
            readers.add(start("share", new ShareMember(this)));
        }
        readers.add(start("streams", counter::readCounts));
        Thread producer = start("producer", this::produce);
        System.in.readAllBytes();
        isProducing = false;
        producer.join();
        awaitQuietly(() -> valuesByReader.values().stream().allMatch(values -> values.size() >= acknowledged.get()));
        isReading = false;
        for (Thread reader : readers) reader.join();
    }

    /** Returns also if the condition stays false: the checker says what is missing. */
    private static void awaitQuietly(BooleanSupplier condition) throws InterruptedException {
        long deadlineNs = System.nanoTime() + FINISH_MAX.toNanos();
        while (!condition.getAsBoolean() && System.nanoTime() - deadlineNs < 0) Thread.sleep(POLL.toMillis());
    }

    private Thread start(String name, Callable<?> work) {
        var thread = new Thread(() -> {
            try {
                work.call();
            } catch (Exception failure) {
                failure.printStackTrace();
                history.broken(name, failure);
            }
        }, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /** The record at offset N of partition P has the key P and the value "P:N". */
    private Void produce() throws InterruptedException {
        // After a restart a broker may know only the last batch of a producer: Kafka's snapshots hold no more.
        var own = settings(Map.of("max.in.flight.requests.per.connection", 1));
        try (var producer = new KafkaProducer<>(own, new StringSerializer(), new StringSerializer())) {
            for (long next = 0; isProducing; next++) {
                for (int partition = 0; partition < PARTITIONS; partition++) send(producer, partition, partition + ":" + next);
                Thread.sleep(INTERVAL_MS);
            }
        }
        return null;
    }

    private void send(KafkaProducer<String, String> producer, int partition, String value) {
        producer.send(new ProducerRecord<>(EVENTS, partition, String.valueOf(partition), value), (stored, failure) -> {
            if (failure != null) {
                history.broken("the producer of " + value, failure);
                return;
            }
            history.write("ok", "partition", partition, "offset", stored.offset(), "value", value);
            acknowledged.incrementAndGet();
        });
    }

    boolean isReading() {
        return isReading;
    }

    /** Returns the set to which `reader` adds what it has finished.  The load ends when every such set is complete. */
    Set<String> finishedBy(String reader) {
        return valuesByReader.computeIfAbsent(reader, name -> ConcurrentHashMap.newKeySet());
    }

    Map<String, Object> settings(Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(givenSettings);
        settings.putAll(Map.of("bootstrap.servers", System.getenv("MUIR_BOOTSTRAP"), "enable.metrics.push", false, "metric.reporters", ""));
        settings.putAll(more);
        return settings;
    }
}
