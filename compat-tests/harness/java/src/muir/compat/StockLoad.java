package muir.compat;

import java.io.BufferedReader;
import java.io.FileReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The load of `./dev bench report` from the Java producer and consumer, with their default settings.  It runs the commands
 * on standard input, which bench/stock_clients.py describes.  Any failure ends the process.
 */
public final class StockLoad {
    private static final int RECORD_BYTES = 1024;
    private static final int REAL_PRODUCERS = 3;
    private static final int REAL_GROUPS = 2;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Map<String, Writer> writers = new HashMap<>();
    private final Map<String, KafkaConsumer<byte[], byte[]>> readers = new HashMap<>();

    public static void main(String[] args) throws Exception {
        System.setProperty("log.level", "error");
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        var load = new StockLoad();
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            System.out.println(load.run(line.split(" ")));
        }
        load.close();
    }

    private static void fail(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    private String run(String[] words) throws InterruptedException, IOException {
        if (words[0].equals("close")) return close();
        String bootstrap = words[1];
        String topic = words[2];
        var partitions = IntStream.range(0, Integer.parseInt(words[3])).mapToObj(index -> new TopicPartition(topic, index)).toList();
        int records = Integer.parseInt(words[4]);
        if (words[0].equals("read")) {
            return read(readers.computeIfAbsent(bootstrap, key -> consumer(bootstrap, partitions)), records);
        }
        if (!writers.containsKey(bootstrap)) writers.put(bootstrap, new Writer(bootstrap, partitions, words[0].equals("real")));
        return writers.get(bootstrap).write(records, Integer.parseInt(words[5]));
    }

    private String close() throws InterruptedException {
        for (var writer : writers.values()) writer.close();
        readers.values().forEach(KafkaConsumer::close);
        writers.clear();
        readers.clear();
        return "{}";
    }

    private static KafkaConsumer<byte[], byte[]> consumer(String bootstrap, List<TopicPartition> partitions) {
        var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", bootstrap), new ByteArrayDeserializer(),
            new ByteArrayDeserializer());
        consumer.assign(partitions);
        return consumer;
    }

    /** Returns the only member of a new group, when it has its partitions. */
    private static KafkaConsumer<byte[], byte[]> member(Properties settings, String topic) {
        settings.put("group.id", topic + UUID.randomUUID());
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        while (consumer.assignment().isEmpty()) consumer.poll(Duration.ofMillis(50));
        return consumer;
    }

    private static String read(KafkaConsumer<byte[], byte[]> consumer, int records) {
        consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
        long bytes = 0;
        for (int count = 0; count < records; ) {
            var polled = consumer.poll(PATIENCE);
            if (polled.isEmpty()) throw new IllegalStateException("read only " + count + " of " + records + " records");
            for (var record : polled) bytes += record.value().length;
            count += polled.count();
        }
        return "{\"bytes\":" + bytes + "}";
    }

    /** The timetable of one command, and the latencies of its records in microseconds. */
    private static final class Slice {
        final long[] acknowledged;
        final long[][] received;  // By consumer.
        final CountDownLatch events;
        final int rate;
        final long began;

        Slice(int records, int rate, int consumers) {
            this.acknowledged = new long[records];
            this.received = new long[consumers][records];
            this.events = new CountDownLatch((1 + consumers) * records);
            this.rate = rate;
            this.began = System.nanoTime();
        }

        long due(int index) {
            return began + index * 1_000_000_000L / rate;
        }

        void note(long[] latencies, int index) {
            if (latencies[index] != 0) throw new IllegalStateException("record " + index + " arrived twice");
            latencies[index] = (System.nanoTime() - due(index)) / 1000 + 1;
            events.countDown();
        }
    }

    /** Producers, and consumers on threads of their own that read what they write.  A value begins with its index. */
    private static final class Writer {
        private final String topic;
        private final boolean isReal;
        private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        private final List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();
        private final List<Thread> threads = new ArrayList<>();
        private final Properties settings = new Properties();
        private volatile Slice current;

        /** For the real load, `cluster` is a file with the clients' settings. */
        Writer(String cluster, List<TopicPartition> partitions, boolean isReal) throws IOException {
            this.topic = partitions.get(0).topic();
            this.isReal = isReal;
            if (isReal) {
                try (var file = new FileReader(cluster, StandardCharsets.UTF_8)) {
                    settings.load(file);
                }
            } else {
                settings.put("bootstrap.servers", cluster);
            }
            while (producers.size() < count("producers", isReal ? REAL_PRODUCERS : 1)) {
                if (count("transaction.records", 0) > 0) settings.put("transactional.id", topic + "-" + producers.size());
                producers.add(new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer()));
            }
            if (settings.containsKey("transactional.id")) producers.forEach(KafkaProducer::initTransactions);
            while (consumers.size() < count("groups", isReal ? REAL_GROUPS : 1)) {
                var consumer = isReal ? member(settings, topic) : consumer(cluster, partitions);
                consumer.seekToEnd(partitions);
                partitions.forEach(consumer::position);
                int number = consumers.size();
                consumers.add(consumer);
                threads.add(new Thread(() -> follow(consumer, number)));
            }
            threads.forEach(Thread::start);
        }

        private int count(String name, int byDefault) {
            return Integer.parseInt(settings.getProperty("load." + name, String.valueOf(byDefault)));
        }

        /** A consumer that gets an aborted record fails, because its value has no index. */
        private void endTransactions() {
            producers.forEach(KafkaProducer::commitTransaction);
            for (int abort = 0; abort < count("aborts", 0); abort++) {
                var producer = producers.get(abort % producers.size());
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(topic, new byte[] {(byte) abort}, new byte[1]));
                producer.flush();
                producer.abortTransaction();
            }
        }

        private void follow(KafkaConsumer<byte[], byte[]> consumer, int number) {
            try (consumer) {
                while (true) {
                    for (var record : consumer.poll(PATIENCE)) {
                        current.note(current.received[number], ByteBuffer.wrap(record.value()).getInt());
                    }
                }
            } catch (WakeupException closed) {
                return;
            }
        }

        String write(int records, int rate) throws InterruptedException {
            int recordBytes = count("record.bytes", RECORD_BYTES);
            int transactionRecords = count("transaction.records", 0);
            byte[] noise = new byte[recordBytes << 8];
            new Random(0).nextBytes(noise);
            byte[] value = new byte[recordBytes];
            var slice = current = new Slice(records, rate, consumers.size());
            for (int next = 0; next < records; next++) {
                int index = next;
                while (System.nanoTime() < slice.due(index)) LockSupport.parkNanos(slice.due(index) - System.nanoTime());
                System.arraycopy(noise, index % 256 * recordBytes, value, 0, isReal ? recordBytes / 2 : recordBytes);
                ByteBuffer.wrap(value).putInt(index);
                byte[] key = isReal ? Arrays.copyOf(value, 16) : null;
                if (transactionRecords > 0 && (index == 0 || (records - index) % transactionRecords == 0)) {
                    producers.forEach(KafkaProducer::beginTransaction);
                }
                producers.get(index % producers.size()).send(new ProducerRecord<>(topic, key, value), (stored, failure) -> {
                    if (failure != null) fail(failure);
                    slice.note(slice.acknowledged, index);
                });
                if (transactionRecords > 0 && (records - 1 - index) % transactionRecords == 0) endTransactions();
            }
            if (!slice.events.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                throw new IllegalStateException(slice.events.getCount() + " acknowledgements or records did not arrive");
            }
            long[] last = new long[records];
            for (long[] ofConsumer : slice.received) Arrays.setAll(last, index -> Math.max(last[index], ofConsumer[index]));
            return "{\"acknowledged\":" + Arrays.toString(slice.acknowledged) + ",\"received\":" + Arrays.toString(last) + "}";
        }

        void close() throws InterruptedException {
            consumers.forEach(KafkaConsumer::wakeup);
            producers.forEach(KafkaProducer::close);
            for (var thread : threads) thread.join();
        }
    }
}
