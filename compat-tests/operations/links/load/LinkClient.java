package muir.compat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

/** The clients of client_load.py that use Apache Kafka's libraries, a thread each. */
public final class LinkClient implements Runnable, ConsumerRebalanceListener {
    private static final int SEND_MS = 40;
    private static final int STEP_MS = 150;
    private static final int ABORT_EVERY = 5;
    private static final Duration POLL = Duration.ofMillis(50);

    private record Host(LoadHistory history, String prefix, int partitions) {
        TopicPartition partition(String topic, int index) {
            return new TopicPartition(prefix + "-" + topic, index % partitions);
        }
    }

    private interface Work {
        void run(String transaction) throws InterruptedException;
    }

    private final Host host;
    private final LoadHistory history;
    private final String role;
    private final String name;
    private final String run;
    private final String bootstrap;
    private final List<String> input;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private KafkaProducer<String, String> producer;
    private KafkaConsumer<String, String> consumer;
    private int names;

    private LinkClient(Host host, String role, String run, String bootstrap) {
        this.host = host;
        this.role = role;
        this.run = run;
        this.bootstrap = bootstrap;
        history = host.history();
        name = host.prefix() + "-" + role;
        input = List.of(host.prefix() + "-input");
    }

    @Override
    public void run() {
        String[] words = role.split("-");
        try {
            switch (words[0]) {
                case "idempotent" -> runIdempotent();
                case "transactional" -> runTransactional();
                case "spanning" -> runSpanning(!words[1].equals("abort"), !words[1].equals("records"));
                case "copier" -> runCopier();
                case "member" -> runMember(words[1]);
                case "share" -> runShare();
                case "streams" -> runStreams(words[1]);
                default -> throw new IllegalArgumentException(role);
            }
        } catch (InterruptedException | RuntimeException failure) {
            failure.printStackTrace();
            history.broken(name, failure + ", caused by " + failure.getCause());
        }
        try {
            if (producer != null) producer.close(Duration.ZERO);
            if (consumer != null) consumer.close();
        } finally {
            note("stopped");
        }
    }

    private void note(String operation, Object... fields) {
        history.write(operation, Stream.concat(Stream.of("who", name), Stream.of(fields)).toArray());
    }

    private void noteError(KafkaException failure) {
        note("error", "error", failure.getClass().getSimpleName(), "text", failure + ", caused by " + failure.getCause());
    }

    private boolean continuesAfter(int ms) throws InterruptedException {
        return !stopping.await(ms, TimeUnit.MILLISECONDS);
    }

    private String nextName() {
        return name + ":" + run + "." + names++;
    }

    private Map<String, Object> settings(Map<String, Object> own) {
        Map<String, Object> all = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "client.id", name));
        System.getenv().getOrDefault("JAVA_CLIENT_KEYS", "").lines().map(line -> line.split("=", 2))
            .forEach(words -> all.put(words[0], words[1]));
        all.putAll(own);
        return all;
    }

    private void openProducer(Map<String, Object> own) {
        producer = new KafkaProducer<>(settings(own), new StringSerializer(), new StringSerializer());
    }

    private void initTransactions(int timeoutMs) {
        openProducer(Map.of("transactional.id", name, "transaction.timeout.ms", timeoutMs));
        producer.initTransactions();
    }

    private void openConsumer(String protocol) {
        var own = settings(Map.of("group.id", name, "group.protocol", protocol, "auto.offset.reset", "earliest",
                                  "enable.auto.commit", false, "isolation.level", "read_committed"));
        consumer = new KafkaConsumer<>(own, new StringDeserializer(), new StringDeserializer());
    }

    private void send(TopicPartition partition, String transaction, String copies) {
        history.send(producer, name, transaction, new LoadHistory.Write(partition, null, nextName(), false, copies));
    }

    private void sendToAll(String topic, String transaction) {
        for (int i = 0; i < host.partitions(); i++) send(host.partition(topic, i), transaction, null);
        producer.flush();
    }

    /** Returns whether the transaction has committed.  After a fatal error the abort throws. */
    private boolean transact(boolean commits, Work work) throws InterruptedException {
        String transaction = nextName();
        note("begin", "client", name, "txn", transaction);
        producer.beginTransaction();
        try {
            work.run(transaction);
            if (commits) {
                note("commit", "txn", transaction);
                producer.commitTransaction();
                note("committed", "txn", transaction);
                return true;
            }
        } catch (KafkaException failure) {
            noteError(failure);
        }
        producer.abortTransaction();
        note("aborted", "txn", transaction);
        return false;
    }

    private Map<TopicPartition, OffsetAndMetadata> fetchOffsets(Set<TopicPartition> partitions) {
        long askedNs = System.nanoTime();
        var found = consumer.committed(partitions);
        partitions.forEach(one -> history.fetched(name, one, found.get(one), askedNs, false));
        return found;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        if (partitions.isEmpty()) return;
        note("assigned");
        if (!role.equals("copier")) return;
        fetchOffsets(Set.copyOf(partitions)).forEach((partition, found) ->
            note("seek", "reader", name, "partition", partition, "offset", found == null ? 0 : found.offset()));
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        // Each batch is committed before the next poll.
    }

    private void runIdempotent() throws InterruptedException {
        openProducer(Map.of("enable.idempotence", true));
        for (int i = 0; continuesAfter(SEND_MS); i++) send(host.partition("input", i), null, null);
        producer.flush();
    }

    private void runTransactional() throws InterruptedException {
        initTransactions(120_000);
        for (int i = 1; continuesAfter(STEP_MS); i++) transact(i % ABORT_EVERY != 0, transaction -> sendToAll("input", transaction));
    }

    private void runSpanning(boolean commits, boolean hasOffset) throws InterruptedException {
        var first = host.partition("spanning", 0);
        openConsumer("classic");
        initTransactions(900_000);
        transact(commits, transaction -> {
            sendToAll("spanning", transaction);
            if (hasOffset) {
                note("offsets", "txn", transaction, "group", name, "partition", first, "from", 0, "offset", 1);
                producer.sendOffsetsToTransaction(Map.of(first, new OffsetAndMetadata(1, transaction)), consumer.groupMetadata());
            }
            note("opened", "txn", transaction);
            stopping.await();
            sendToAll("spanning", transaction);
        });
        fetchOffsets(Set.of(first));
    }

    private void copy(ConsumerRecords<String, String> records, String transaction) {
        Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
        for (var record : records) {
            history.polled(name, transaction, record);
            send(host.partition("output", record.partition()), transaction, record.value());
            ends.put(host.partition("input", record.partition()),
                     new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), transaction));
        }
        ends.forEach((partition, end) -> note("offsets", "txn", transaction, "group", name, "partition", partition,
                                              "from", records.records(partition).get(0).offset(), "offset", end.offset()));
        producer.sendOffsetsToTransaction(ends, consumer.groupMetadata());
    }

    private void runCopier() throws InterruptedException {
        initTransactions(120_000);
        openConsumer("classic");
        consumer.subscribe(input, this);
        while (continuesAfter(STEP_MS)) {
            var records = consumer.poll(POLL);
            if (records.isEmpty() || transact(true, transaction -> copy(records, transaction))) continue;
            for (var partition : records.partitions()) {
                long first = records.records(partition).get(0).offset();
                note("seek", "reader", name, "partition", partition, "offset", first);
                consumer.seek(partition, first);
            }
        }
        fetchOffsets(consumer.assignment());
    }

    private void runMember(String protocol) throws InterruptedException {
        openConsumer(protocol);
        consumer.subscribe(input, this);
        while (continuesAfter(STEP_MS)) {
            var records = consumer.poll(POLL);
            if (records.isEmpty()) continue;
            records.forEach(record -> history.polled(name, null, record));
            try {
                consumer.commitSync(records.nextOffsets());
                records.nextOffsets().forEach((partition, next) -> note("saved", "partition", partition, "offset", next.offset()));
            } catch (CommitFailedException | RebalanceInProgressException failure) {
                noteError(failure);
            }
        }
    }

    private void runShare() throws InterruptedException {
        var own = settings(Map.of("group.id", name, "share.acknowledgement.mode", "explicit"));
        try (var member = new KafkaShareConsumer<>(own, new StringDeserializer(), new StringDeserializer())) {
            member.subscribe(input);
            while (continuesAfter(STEP_MS)) {
                var records = member.poll(POLL);
                for (var record : records) {
                    note("shared", "value", record.value());
                    member.acknowledge(record);
                }
                member.commitSync().forEach((partition, failure) -> {
                    if (failure.isPresent()) return;
                    records.records(partition.topicPartition()).forEach(record -> note("accepted", "value", record.value()));
                });
            }
        }
    }

    /** Numbers the records of each producer, through a repartition topic and a store with a changelog.  Reads its own output. */
    private void runStreams(String protocol) throws InterruptedException {
        var builder = new StreamsBuilder();
        builder.<String, String>stream(input)
            .groupBy((key, value) -> value.split(":")[0])
            .aggregate(() -> "0", (key, value, last) -> (Long.parseLong(last.split(" ")[0]) + 1) + " " + value)
            .toStream()
            .to(name);
        var own = settings(Map.of(
            "application.id", name, "group.protocol", protocol, "processing.guarantee", "exactly_once_v2", "state.dir", "state-" + run,
            "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class,
            "dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class));
        // The default timeout of 10 s is too short for a machine that runs both clusters and other tests.
        own.putAll(Map.of("statestore.cache.max.bytes", 0, "commit.interval.ms", 300, "repartition.purge.interval.ms", 1000,
                          "producer.transaction.timeout.ms", 120_000));
        openConsumer("classic");
        consumer.assign(consumer.partitionsFor(name).stream().map(one -> new TopicPartition(name, one.partition())).toList());
        try (var streams = new KafkaStreams(builder.build(), new StreamsConfig(own))) {
            streams.setUncaughtExceptionHandler(failure -> {
                history.broken(name, failure + ", caused by " + failure.getCause());
                stopping.countDown();
                return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
            });
            streams.setStateListener((state, before) -> {
                if (state == KafkaStreams.State.RUNNING) note("assigned");
            });
            streams.start();
            while (continuesAfter(STEP_MS)) {
                for (var record : consumer.poll(POLL)) {
                    String[] words = record.value().split(" ");
                    note("counted", "run", run, "count", Long.parseLong(words[0]), "value", words[1]);
                }
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        var host = new Host(new LoadHistory(arguments[0]), arguments[1], Integer.parseInt(arguments[2]));
        Map<String, LinkClient> clients = new HashMap<>();
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines().forEach(line -> {
            String[] words = line.split(" ");
            if (words[0].equals("start")) {
                clients.put(words[1], new LinkClient(host, words[1], words[2], words[3]));
                new Thread(clients.get(words[1]), words[1]).start();
            } else {
                clients.get(words[1]).stopping.countDown();
            }
        });
        Runtime.getRuntime().halt(0);
    }
}
