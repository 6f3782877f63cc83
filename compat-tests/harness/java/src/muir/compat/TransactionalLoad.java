package muir.compat;

import java.io.FileReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * TransactionalLoad HISTORY SEED REQUEST_TIMEOUT_MS VERSION: transactional clients of the cluster at MUIR_BOOTSTRAP.  They work
 * until standard input is closed, and then everything is read once more.  harness/history/transactional_load.py creates
 * the topics.  VERSION is the cluster's feature `transaction.version`, which the clients follow.
 * MUIR_CLIENT_SETTINGS may name a file with more settings, such as those of TLS and SASL.
 */
public final class TransactionalLoad {
    static final List<TopicPartition> INPUT = partitions("input", 3);
    static final List<TopicPartition> OUTPUT = partitions("output", 3);
    static final List<TopicPartition> TABLE = partitions("table", 2);
    static final List<TopicPartition> ALL = Stream.of(INPUT, OUTPUT, TABLE).flatMap(List::stream).toList();
    static final String GROUP = "copiers";
    /** How long a call of a client blocks at most. */
    static final Duration CALL_MAX = Duration.ofSeconds(20);
    private static final int COPIERS = 2;
    private static final int PLAIN_INTERVAL_MS = 200;

    final LoadHistory history;
    final Duration requestTimeout;
    final int version;
    private final String bootstrap = System.getenv("MUIR_BOOTSTRAP");
    private final Map<String, Object> givenSettings = givenSettings();
    private final Random seeds;

    private TransactionalLoad(LoadHistory history, long seed, Duration requestTimeout, int version) throws IOException {
        this.history = history;
        this.seeds = new Random(seed);
        this.requestTimeout = requestTimeout;
        this.version = version;
    }

    public static void main(String[] args) throws Exception {
        System.setProperty("log.level", System.getProperty("log.level", "off"));  // The history has the errors.
        try (var history = new LoadHistory(args[0])) {
            Duration requestTimeout = Duration.ofMillis(Long.parseLong(args[2]));
            new TransactionalLoad(history, Long.parseLong(args[1]), requestTimeout, Integer.parseInt(args[3])).run();
        }
    }

    private void run() throws Exception {
        TABLE.forEach(partition -> history.write("compacted", "partition", partition));
        INPUT.forEach(partition -> history.write("copied", "partition", partition));
        List<Running> writers = new ArrayList<>(List.of(new Running("plain", plainWriter())));
        for (var partition : INPUT) {
            String name = "writer-" + partition.partition();
            writers.add(new Running(name, new LoadWriter(this, name, new Random(seeds.nextLong()), partition)));
        }
        List<Running> readers = new ArrayList<>();
        for (int number = 0; number < COPIERS; number++) {
            String name = "copier-" + number;
            readers.add(new Running(name, new LoadCopier(this, name, new Random(seeds.nextLong()))));
        }
        for (var isolation : IsolationLevel.values()) {
            readers.add(new Running(isolation.toString(), new LoadReader(this, isolation.toString(), isolation, ALL)));
        }
        System.in.readAllBytes();
        try (var last = new LoadFinalReader(this)) {
            stop(writers);
            last.awaitCopies();
            stop(readers);
            last.readEverything();
        }
    }

    /** A client that repeats one step on a thread of its own. */
    interface Worker {
        void step() throws InterruptedException;

        void close();
    }

    private final class Running {
        private final Thread thread;
        private volatile boolean isStopping;

        Running(String name, Worker worker) {
            thread = new Thread(() -> {
                try {
                    while (!isStopping) worker.step();
                    worker.close();
                } catch (InterruptedException | RuntimeException failure) {
                    failure.printStackTrace();
                    history.broken(name, failure);
                }
            }, name);
            thread.setDaemon(true);
            thread.start();
        }
    }

    private static void stop(List<Running> workers) throws InterruptedException {
        workers.forEach(worker -> worker.isStopping = true);
        for (var worker : workers) worker.thread.join();
    }

    /** An idempotent producer whose records lie between those of the transactions. */
    private Worker plainWriter() {
        // After a restart a broker may know only the last batch of a producer: Kafka's snapshots hold no more.
        var producer = producer(Map.of("max.in.flight.requests.per.connection", 1, "max.block.ms", 120_000));
        return new Worker() {
            private int next;

            @Override
            public void step() throws InterruptedException {
                var record = new LoadHistory.Write(INPUT.get(next % INPUT.size()), null, "plain:" + next++, false, null);
                history.send(producer, "plain", null, record);
                Thread.sleep(PLAIN_INTERVAL_MS);
            }

            @Override
            public void close() {
                producer.close();
            }
        };
    }

    boolean isOneNode() {
        return !bootstrap.contains(",");
    }

    static Map<String, Object> givenSettings() throws IOException {
        String path = System.getenv("MUIR_CLIENT_SETTINGS");
        if (path == null) return Map.of();
        try (var file = new FileReader(path, StandardCharsets.UTF_8)) {
            var read = new Properties();
            read.load(file);
            Map<String, Object> settings = new HashMap<>();
            read.forEach((key, value) -> settings.put((String) key, value));
            return settings;
        }
    }

    /** The settings of every kind of client, and `more`. */
    Map<String, Object> settings(Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(Map.of(
            "bootstrap.servers", bootstrap,
            "request.timeout.ms", (int) requestTimeout.toMillis(),  // A frozen node does not close its connections.
            "socket.connection.setup.timeout.ms", 2000,
            "retry.backoff.ms", 30,
            "retry.backoff.max.ms", 200,
            "reconnect.backoff.ms", 30,
            "reconnect.backoff.max.ms", 300,
            "enable.metrics.push", false,
            "metric.reporters", ""));
        settings.putAll(givenSettings);
        settings.putAll(more);
        return settings;
    }

    KafkaProducer<String, String> producer(Map<String, Object> more) {
        return new KafkaProducer<>(settings(more), new StringSerializer(), new StringSerializer());
    }

    /** A consumer that fails if its offset is out of range.  The history knows it as `reader`. */
    KafkaConsumer<String, String> consumer(String reader, IsolationLevel isolation, Map<String, Object> more) {
        history.write("reader", "reader", reader, "isolation", isolation.toString());
        var settings = settings(more);
        settings.putAll(Map.of("isolation.level", isolation.toString(), "auto.offset.reset", "none", "enable.auto.commit", false,
                               "default.api.timeout.ms", (int) CALL_MAX.toMillis()));
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    private static List<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count).mapToObj(number -> new TopicPartition(topic, number)).toList();
    }
}
