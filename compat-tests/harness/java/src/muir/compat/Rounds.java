package muir.compat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes the same records to partition 0 of many topics, with producers that outlive restarts of the brokers.
 * Reads commands and responds as Remote does.  Lists are separated by commas.
 *
 *   connect BOOTSTRAP        creates the producers
 *   write TOPICS N TIME_MS   writes first-N, and then aborted-N and committed-N in a transaction each; keys equal values
 *   expect TOPICS VALUES     a new read_committed consumer must get these values from each topic
 *   close                    closes the producers
 */
public final class Rounds {
    private static final Duration READ_TIME_MAX = Duration.ofSeconds(60);

    private final String bootstrap;
    private final KafkaProducer<String, String> plain;
    private final KafkaProducer<String, String> transactional;

    private Rounds(String bootstrap) {
        this.bootstrap = bootstrap;
        plain = new KafkaProducer<>(settings(Map.of()), new StringSerializer(), new StringSerializer());
        transactional = new KafkaProducer<>(settings(Map.of("transactional.id", "rounds")), new StringSerializer(), new StringSerializer());
        transactional.initTransactions();
    }

    public static void main(String[] arguments) throws Exception {
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        Rounds rounds = null;
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            try {
                switch (words[0]) {
                    case "connect" -> rounds = new Rounds(words[1]);
                    case "write" -> rounds.write(List.of(words[1].split(",")), words[2], Long.parseLong(words[3]));
                    case "expect" -> rounds.expect(List.of(words[1].split(",")), List.of(words[2].split(",")));
                    case "close" -> List.of(rounds.plain, rounds.transactional).forEach(producer -> producer.close(Duration.ZERO));
                    default -> throw new IllegalArgumentException(words[0]);
                }
                System.out.println("done");
            } catch (Throwable t) {
                t.printStackTrace(System.out);
                System.out.println("failed");
            }
            System.out.flush();
        }
        Runtime.getRuntime().halt(0);
    }

    private Map<String, Object> settings(Map<String, Object> more) {
        var all = new HashMap<>(more);
        all.putAll(Map.of("bootstrap.servers", bootstrap, "retry.backoff.ms", 20, "reconnect.backoff.max.ms", 200));
        return all;
    }

    private void write(List<String> topics, String round, long timeMs) throws Exception {
        send(plain, topics, "first-" + round, timeMs);
        transactional.beginTransaction();
        send(transactional, topics, "aborted-" + round, timeMs);
        transactional.abortTransaction();
        transactional.beginTransaction();
        send(transactional, topics, "committed-" + round, timeMs);
        transactional.commitTransaction();
    }

    private static void send(KafkaProducer<String, String> producer, List<String> topics, String value, long timeMs) throws Exception {
        for (var sent : topics.stream().map(topic -> producer.send(new ProducerRecord<>(topic, 0, timeMs, value, value))).toList()) {
            sent.get();
        }
    }

    private void expect(List<String> topics, List<String> values) {
        var read = new TreeMap<String, List<String>>();
        topics.forEach(topic -> read.put(topic, new ArrayList<>()));
        var settings = settings(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest", "fetch.max.wait.ms", 20));
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(topics.stream().map(topic -> new TopicPartition(topic, 0)).toList());
            var deadline = Instant.now().plus(READ_TIME_MAX);
            String last = values.get(values.size() - 1);
            while (!read.values().stream().allMatch(one -> one.contains(last)) && Instant.now().isBefore(deadline)) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read.get(record.topic()).add(record.value()));
            }
        }
        read.values().removeIf(values::equals);
        if (!read.isEmpty()) {
            throw new AssertionError("the consumer has read " + read);
        }
    }
}
