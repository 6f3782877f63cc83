package muir.compat;

import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A host of members that use the Java client.  See ../member_hosts.py. */
public final class Members {
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration COMMIT = Duration.ofSeconds(10);

    private final String bootstrap;
    private final FileOutputStream history;
    private final String topic;
    private final String sessionMs;
    private final String heartbeatMs;
    private final Duration stall;

    private Members(String[] arguments) throws IOException {
        bootstrap = arguments[0];
        history = new FileOutputStream(arguments[1], true);
        topic = arguments[2];
        sessionMs = arguments[3];
        heartbeatMs = arguments[4];
        stall = Duration.ofMillis(Long.parseLong(arguments[5]));
    }

    public static void main(String[] arguments) throws IOException {
        new Members(arguments).serve();
        Runtime.getRuntime().halt(0);
    }

    private void serve() throws IOException {
        var members = new HashMap<String, Running>();
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            if (words[0].equals("leave")) {
                members.remove(words[1]).leaving = true;
                continue;
            }
            Running member = words[3].equals("share") ? new OfShareGroup(words[1], words[2])
                : new OfConsumerGroup(words[1], words[2], words[3]);
            members.put(words[1], member);
            new Thread(member, words[1]).start();
        }
    }

    private abstract class Running implements Runnable {
        final Map<String, Object> settings = new HashMap<>();
        private final String author;
        volatile boolean leaving;

        Running(String name, String group) {
            author = group + " " + name;
            settings.putAll(Map.of("bootstrap.servers", bootstrap, "group.id", group, "client.id", name, "metric.reporters", "",
                "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));
        }

        abstract void consume();

        @Override
        public void run() {
            try {
                consume();
                note("left");
            } catch (RuntimeException e) {
                e.printStackTrace();
                note("failed");
            }
        }

        void note(String event, Object... numbers) {
            var line = new StringBuilder(event).append(' ').append(author);
            for (Object number : numbers) {
                line.append(' ').append(number);
            }
            try {
                history.write(line.append('\n').toString().getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final class OfConsumerGroup extends Running implements ConsumerRebalanceListener {
        private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();

        OfConsumerGroup(String name, String group, String protocol) {
            super(name, group);
            settings.putAll(Map.of("auto.offset.reset", "earliest", "enable.auto.commit", "false", "group.protocol", "consumer"));
            if (!protocol.equals("consumer")) {
                Class<?> assignor = protocol.equals("classic") ? RangeAssignor.class : CooperativeStickyAssignor.class;
                settings.putAll(Map.of("group.protocol", "classic", "partition.assignment.strategy", assignor.getName(),
                    "session.timeout.ms", sessionMs, "heartbeat.interval.ms", heartbeatMs));
            }
        }

        @Override
        void consume() {
            try (var consumer = new KafkaConsumer<String, String>(settings)) {
                consumer.subscribe(List.of(topic), this);
                while (!leaving) {
                    for (var record : consumer.poll(POLL)) {
                        note("processed", record.partition(), record.offset(), record.value());
                        uncommitted.put(new TopicPartition(topic, record.partition()), new OffsetAndMetadata(record.offset() + 1));
                    }
                    commit(consumer);
                }
            }
        }

        private void commit(KafkaConsumer<String, String> consumer) {
            if (uncommitted.isEmpty()) {
                return;
            }
            try {
                consumer.commitSync(Map.copyOf(uncommitted), COMMIT);
            } catch (CommitFailedException | RebalanceInProgressException | RetriableException e) {
                return;  // A rebalance or a failover.  The next round tries again.
            }
            uncommitted.forEach((place, offset) -> note("committed", place.partition(), offset.offset()));
            uncommitted.clear();
        }

        private void changed(String event, Collection<TopicPartition> places) {
            uncommitted.keySet().removeAll(places);
            note(event, places.stream().map(TopicPartition::partition).toArray());
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> places) {
            changed("assigned", places);
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> places) {
            changed("revoked", places);
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> places) {
            changed("lost", places);
        }
    }

    private final class OfShareGroup extends Running {
        OfShareGroup(String name, String group) {
            super(name, group);
            settings.put("share.acknowledgement.mode", "explicit");
        }

        @Override
        void consume() {
            try (var consumer = new KafkaShareConsumer<String, String>(settings)) {
                consumer.subscribe(List.of(topic));
                while (!leaving) {
                    processBatch(consumer);
                }
            }
        }

        private void processBatch(KafkaShareConsumer<String, String> consumer) {
            long began = System.nanoTime();
            var completed = new ArrayList<ConsumerRecord<String, String>>();
            for (var record : consumer.poll(POLL)) {
                AcknowledgeType type = process(record);
                consumer.acknowledge(record, type);
                if (type != AcknowledgeType.RELEASE) {
                    completed.add(record);
                }
            }
            var confirmed = new HashSet<Integer>();
            consumer.commitSync(COMMIT).forEach((place, error) -> {
                if (error.isEmpty()) {
                    confirmed.add(place.partition());
                }
            });
            if (System.nanoTime() - began > stall.toNanos()) {
                note("stalled");
            }
            completed.stream().filter(record -> confirmed.contains(record.partition()))
                .forEach(record -> note("acknowledged", record.partition(), record.offset()));
        }

        private AcknowledgeType process(ConsumerRecord<String, String> record) {
            if (record.offset() % 10 == 3 && record.deliveryCount().orElseThrow() == 1) {
                return AcknowledgeType.RELEASE;
            }
            note("processed", record.partition(), record.offset(), record.value());
            if (record.offset() % 10 != 9) {
                return AcknowledgeType.ACCEPT;
            }
            note("rejected", record.partition(), record.offset());
            return AcknowledgeType.REJECT;
        }
    }
}
