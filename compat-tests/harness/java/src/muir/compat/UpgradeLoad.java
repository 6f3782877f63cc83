package muir.compat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * UpgradeLoad HISTORY TOPIC PARTITIONS KEY=VALUE...: the load of operations/upgrade/load.cc with Kafka's clients, until standard
 * input ends.  The clients report lost connections in their log.
 */
public final class UpgradeLoad {
    private static final int CLIENTS = 2;
    private static final int BURST = 10;
    private static final String KEY = "k".repeat(1000);

    private final LoadHistory history;
    private final String topic;
    private final int partitions;
    private final Map<String, Object> settings = new HashMap<>();
    private final AtomicInteger assignedMembers = new AtomicInteger();
    private final AtomicInteger endedProducers = new AtomicInteger();
    private final AtomicLong unread = new AtomicLong();
    private volatile boolean stopping;

    private UpgradeLoad(LoadHistory history, String[] arguments) {
        this.history = history;
        topic = arguments[1];
        partitions = Integer.parseInt(arguments[2]);
        for (int i = 3; i < arguments.length; i++) settings.put(arguments[i].split("=", 2)[0], arguments[i].split("=", 2)[1]);
    }

    private Map<String, Object> settingsWith(Map<String, Object> own) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putAll(own);
        return all;
    }

    private void produce(int number) {
        var own = settingsWith(Map.of("client.id", "producer-" + number, "enable.idempotence", true));
        try (var producer = new KafkaProducer<>(own, new StringSerializer(), new StringSerializer())) {
            for (long next = 0; !stopping; Thread.sleep(40)) {
                for (int i = 0; i < BURST && assignedMembers.get() == CLIENTS; i++) {
                    send(producer, (int) (next % partitions), number + ":" + next++);
                }
            }
        } catch (InterruptedException failure) {
            history.broken("producer-" + number, failure);
        }
        endedProducers.incrementAndGet();
    }

    private void send(KafkaProducer<String, String> producer, int partition, String value) {
        history.write("send", "partition", partition, "value", value);
        producer.send(new ProducerRecord<>(topic, partition, KEY, value), (stored, failure) -> {
            if (failure != null) {
                history.broken("producer", failure);
                return;
            }
            history.write("ok", "partition", partition, "value", value, "offset", stored.offset());
            unread.incrementAndGet();
        });
    }

    private void consume(int number) {
        var own = settingsWith(Map.of("client.id", "member-" + number, "group.id", topic, "auto.offset.reset", "earliest",
                                      "auto.commit.interval.ms", 50));
        try (var consumer = new KafkaConsumer<>(own, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            boolean hasShare = false;
            while (endedProducers.get() < CLIENTS || unread.get() > 0) {
                if (!hasShare && consumer.assignment().size() == partitions / CLIENTS) {
                    hasShare = true;
                    assignedMembers.incrementAndGet();
                }
                for (var record : consumer.poll(Duration.ofMillis(50))) {
                    history.write("poll", "reader", 0, "partition", record.partition(), "value", record.value(), "offset", record.offset());
                    unread.decrementAndGet();
                }
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        try (var history = new LoadHistory(arguments[0])) {
            var load = new UpgradeLoad(history, arguments);
            Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> history.broken(thread.getName(), failure));
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                int number = i;
                threads.add(new Thread(() -> load.consume(number), "member-" + number));
                threads.add(new Thread(() -> load.produce(number), "producer-" + number));
            }
            threads.forEach(Thread::start);
            System.in.readAllBytes();
            load.stopping = true;
            for (Thread thread : threads) thread.join();
        }
    }
}
