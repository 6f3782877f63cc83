package muir.compat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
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

    private String run(String[] words) throws InterruptedException {
        if (words[0].equals("close")) return close();
        String bootstrap = words[1];
        String topic = words[2];
        var partitions = IntStream.range(0, Integer.parseInt(words[3])).mapToObj(index -> new TopicPartition(topic, index)).toList();
        int records = Integer.parseInt(words[4]);
        if (words[0].equals("read")) {
            return read(readers.computeIfAbsent(bootstrap, key -> consumer(bootstrap, partitions)), records);
        }
        var writer = writers.computeIfAbsent(bootstrap, key -> new Writer(bootstrap, topic, partitions));
        return writer.write(new Slice(records, Integer.parseInt(words[5])));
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
        final long[] received;
        final CountDownLatch events;
        final int rate;
        final long began;

        Slice(int records, int rate) {
            this.acknowledged = new long[records];
            this.received = new long[records];
            this.events = new CountDownLatch(2 * records);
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

    /** A producer, and a consumer on a thread of its own that reads what it writes.  A value begins with its index. */
    private static final class Writer {
        private final String topic;
        private final KafkaProducer<byte[], byte[]> producer;
        private final KafkaConsumer<byte[], byte[]> consumer;
        private final Thread follower = new Thread(this::follow);
        private volatile Slice current;

        Writer(String bootstrap, String topic, List<TopicPartition> partitions) {
            this.topic = topic;
            producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap), new ByteArraySerializer(),
                new ByteArraySerializer());
            consumer = consumer(bootstrap, partitions);
            consumer.seekToEnd(partitions);
            partitions.forEach(consumer::position);
            follower.start();
        }

        private void follow() {
            try (consumer) {
                while (true) {
                    for (var record : consumer.poll(PATIENCE)) current.note(current.received, ByteBuffer.wrap(record.value()).getInt());
                }
            } catch (WakeupException closed) {
                return;
            }
        }

        String write(Slice slice) throws InterruptedException {
            current = slice;
            byte[] value = new byte[RECORD_BYTES];
            new Random(0).nextBytes(value);
            for (int next = 0; next < slice.received.length; next++) {
                int index = next;
                while (System.nanoTime() < slice.due(index)) LockSupport.parkNanos(slice.due(index) - System.nanoTime());
                ByteBuffer.wrap(value).putInt(index);
                producer.send(new ProducerRecord<>(topic, value), (stored, failure) -> {
                    if (failure != null) fail(failure);
                    slice.note(slice.acknowledged, index);
                });
            }
            if (!slice.events.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                throw new IllegalStateException(slice.events.getCount() + " acknowledgements or records did not arrive");
            }
            return "{\"acknowledged\":" + Arrays.toString(slice.acknowledged) + ",\"received\":" + Arrays.toString(slice.received) + "}";
        }

        void close() throws InterruptedException {
            consumer.wakeup();
            producer.close();
            follower.join();
        }
    }
}
