package muir.compat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** The history of a {@link TransactionalLoad}, in the format of harness/history/history.py.  Any thread may write. */
final class LoadHistory implements AutoCloseable {
    /** A tombstone has no value, so this header identifies it. */
    private static final String TOMBSTONE = "tombstone";

    private final ObjectMapper json = new ObjectMapper();
    private final FileOutputStream file;

    LoadHistory(String path) throws IOException {
        file = new FileOutputStream(path, true);
    }

    /** `fields` are names and values in turn.  A field whose value is null is left out. */
    synchronized void write(String operation, Object... fields) {
        Map<String, Object> event = new LinkedHashMap<>();
        event.put("at", System.nanoTime());
        event.put("op", operation);
        for (int i = 0; i < fields.length; i += 2) {
            Object value = fields[i + 1];
            if (value != null) event.put((String) fields[i], value instanceof TopicPartition ? value.toString() : value);
        }
        try {
            file.write((json.writeValueAsString(event) + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** A record to send.  `value` is unique in the history.  `key` may be null, and so may `copies`, the value of its source. */
    record Write(TopicPartition partition, String key, String value, boolean isTombstone, String copies) {}

    /** Sends a record, and writes down the attempt and its result.  `transaction` is null for a plain record. */
    void send(Producer<String, String> producer, String client, String transaction, Write record) {
        var partition = record.partition();
        var sent = new ProducerRecord<>(partition.topic(), partition.partition(), record.key(),
                                        record.isTombstone() ? null : record.value());
        if (record.isTombstone()) sent.headers().add(TOMBSTONE, record.value().getBytes(StandardCharsets.UTF_8));
        write("send", "client", client, "txn", transaction, "partition", partition, "key", record.key(), "value", record.value(),
              "tombstone", record.isTombstone() ? true : null, "copies", record.copies());
        producer.send(sent, (stored, failure) -> {
            if (failure == null) write("ok", "value", record.value(), "offset", stored.offset());
        });
    }

    /** `transaction` is the one in which the record is processed, or null. */
    void polled(String reader, String transaction, ConsumerRecord<String, String> record) {
        String value = record.value() != null
            ? record.value() : new String(record.headers().lastHeader(TOMBSTONE).value(), StandardCharsets.UTF_8);
        write("poll", "reader", reader, "txn", transaction, "partition", new TopicPartition(record.topic(), record.partition()),
              "offset", record.offset(), "value", value);
    }

    /** `committed` is null if the group has no offset.  Its metadata names the transaction that wrote it. */
    void fetched(String group, TopicPartition partition, OffsetAndMetadata committed, long askedNs, boolean mayBeStale) {
        write("fetched", "group", group, "partition", partition, "offset", committed == null ? -1 : committed.offset(),
              "writer", committed == null ? null : committed.metadata(), "asked", askedNs, "may_be_stale", mayBeStale);
    }

    /** Something happened to a client that must not happen. */
    void broken(String who, Object why) {
        write("broken", "who", who, "why", why.toString());
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
