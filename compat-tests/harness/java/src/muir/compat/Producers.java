package muir.compat;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Producers HISTORY TOPIC PARTITIONS PRODUCERS RECORDS: idempotent producers that each send RECORDS a second to the
 * cluster at MUIR_BOOTSTRAP, until standard input is closed.  They append their events to a history, in the format of
 * harness/history/check_history.py.
 */
public final class Producers {
    private static final int OUTSTANDING_MAX = 500;

    private final FileOutputStream history;
    private final String topic;
    private final int partitions;
    private final long intervalNs;
    private volatile boolean isStopping;

    private Producers(FileOutputStream history, String topic, int partitions, int recordsPerSecond) {
        this.history = history;
        this.topic = topic;
        this.partitions = partitions;
        this.intervalNs = TimeUnit.SECONDS.toNanos(1) / recordsPerSecond;
    }

    public static void main(String[] args) throws Exception {
        System.setProperty("log.level", "error");  // Each retry would be a warning.
        var threads = Executors.newCachedThreadPool();
        try (var history = new FileOutputStream(args[0], true)) {
            var producers = new Producers(history, args[1], Integer.parseInt(args[2]), Integer.parseInt(args[4]));
            List<Future<Void>> running = new ArrayList<>();
            for (int number = 0; number < Integer.parseInt(args[3]); number++) {
                running.add(threads.submit(producers.producer(number)));
            }
            System.in.readAllBytes();
            producers.isStopping = true;
            for (var producer : running) producer.get();
        } finally {
            threads.shutdownNow();
        }
    }

    private static KafkaProducer<String, String> connect() {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", System.getenv("MUIR_BOOTSTRAP"),
            "enable.idempotence", true,
            // After a restart a broker may know only the last batch of a producer: Kafka's snapshots hold no more.
            "max.in.flight.requests.per.connection", 1,
            "request.timeout.ms", 5000,  // A frozen node neither responds nor closes its connections.
            "retry.backoff.ms", 20,
            "retry.backoff.max.ms", 20,
            "reconnect.backoff.ms", 20,
            "reconnect.backoff.max.ms", 200);
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    /** Sends the values "NUMBER:0", "NUMBER:1" and so on to the partitions in turn. */
    private Callable<Void> producer(int number) {
        return () -> {
            var room = new Semaphore(OUTSTANDING_MAX);
            try (var producer = connect()) {
                long began = System.nanoTime();
                for (long next = 0; !isStopping; next++) {
                    TimeUnit.NANOSECONDS.sleep(began + next * intervalNs - System.nanoTime());
                    room.acquire();
                    send(producer, (int) (next % partitions), number + ":" + next, room);
                }
            }
            return null;
        };
    }

    /** No fault lasts as long as a producer retries, so every failure is a complaint. */
    private void send(KafkaProducer<String, String> producer, int partition, String value, Semaphore room) {
        String record = "\"partition\":" + partition + ",\"value\":\"" + value + "\"";
        write("send", record);
        producer.send(new ProducerRecord<>(topic, partition, null, value), (stored, failure) -> {
            if (failure == null) {
                write("ok", record + ",\"offset\":" + stored.offset());
            } else {
                write("broken", "\"who\":\"the producer of " + value + "\",\"why\":\"" + failure.getClass().getName() + "\"");
            }
            room.release();
        });
    }

    /** One write for each line, because another process appends to the same file, with the same monotonic clock. */
    private void write(String operation, String fields) {
        String line = "{\"at\":" + System.nanoTime() + ",\"op\":\"" + operation + "\"," + fields + "}\n";
        try {
            history.write(line.getBytes(StandardCharsets.UTF_8));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
