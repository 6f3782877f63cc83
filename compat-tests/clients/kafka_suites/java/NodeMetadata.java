package muir.suites;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.KRaftVersion;

/** The metadata of one node. It is read from the node's metadata log, up to the offset that the node has applied. */
final class NodeMetadata {
    final Path folder;
    private final Node node;
    private MetadataImage image = MetadataImage.EMPTY;
    private long segment = -1, position;

    NodeMetadata(Node node) {
        this.node = node;
        this.folder = Path.of(node.config.metadataLogDir(), "__cluster_metadata-0");
    }

    synchronized MetadataImage image() throws IOException {
        long applied = -1;
        NavigableMap<Long, Path> segments = files(".log");
        if (!segments.isEmpty() && segments.firstKey() > image.offset() + 1) {
            var snapshot = files(".checkpoint").lastEntry();
            if (snapshot == null) return image;
            image = MetadataImage.EMPTY;
            apply(batches(snapshot.getValue(), 0), snapshot.getKey() - 1);
        }
        for (var s : segments.tailMap(segment, true).entrySet()) {
            if (s.getKey() != segment) {
                segment = s.getKey();
                position = 0;
            }
            for (RecordBatch batch : batches(s.getValue(), position)) {
                if (batch.lastOffset() > image.offset()) {
                    if (applied < 0) applied = node.applied();
                    if (batch.lastOffset() > applied) return image;
                    apply(List.of(batch), batch.lastOffset());
                }
                position += batch.sizeInBytes();
            }
        }
        return image;
    }

    /** Returns the end offset of the log on the disk, committed or not. */
    synchronized long end() throws IOException {
        long end = image().offset() + 1;
        for (var s : files(".log").tailMap(segment, true).entrySet())
            for (RecordBatch batch : batches(s.getValue(), s.getKey() == segment ? position : 0)) end = batch.nextOffset();
        return end;
    }

    /** Returns a fake MetadataCache, which runs Kafka's class on the current image at each call. */
    Dispatcher.Fake cache() {
        return new Dispatcher.Fake() {
            @Override
            public Object other(java.lang.reflect.Method method, Object[] arguments) throws Exception {
                KRaftVersion version = kraftVersion();
                KRaftMetadataCache cache = new KRaftMetadataCache(node.id, () -> version);
                cache.setImage(image());
                return method.invoke(cache, arguments);
            }
        };
    }

    KRaftVersion kraftVersion() throws IOException {
        return quorumState("data_version") > 0 ? KRaftVersion.KRAFT_VERSION_1 : KRaftVersion.KRAFT_VERSION_0;
    }

    /** Returns a number from the file quorum-state, or -1. */
    int quorumState(String field) throws IOException {
        Path file = folder.resolve("quorum-state");
        Matcher m = Pattern.compile("\"" + field + "\" *: *(-?\\d+)").matcher(Files.exists(file) ? Files.readString(file) : "");
        return m.find() ? Integer.parseInt(m.group(1)) : -1;
    }

    private void apply(List<RecordBatch> batches, long lastOffset) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
        for (RecordBatch batch : batches) {
            if (batch.isControlBatch()) continue;
            for (var record : batch) {
                var message = MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(record.value()), record.valueSize()).message();
                if (!message.getClass().getSimpleName().endsWith("TransactionRecord")) delta.replay(message);
            }
        }
        RecordBatch last = batches.get(batches.size() - 1);
        image = delta.apply(new MetadataProvenance(lastOffset, last.partitionLeaderEpoch(), last.maxTimestamp(), true));
    }

    private NavigableMap<Long, Path> files(String suffix) {
        NavigableMap<Long, Path> found = new TreeMap<>();
        for (String name : Objects.requireNonNullElse(folder.toFile().list(), new String[0]))
            if (name.endsWith(suffix)) found.put(Long.parseLong(name.substring(0, 20)), folder.resolve(name));
        return found;
    }

    static List<RecordBatch> batches(Path file, long from) throws IOException {
        List<RecordBatch> whole = new ArrayList<>();
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            byte[] bytes = new byte[(int) Math.max(0, in.length() - from)];
            in.seek(from);
            in.readFully(bytes);
            for (RecordBatch batch : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches()) {
                if (!batch.isValid()) break;
                whole.add(batch);
            }
        } catch (java.io.FileNotFoundException | java.io.EOFException | org.apache.kafka.common.errors.CorruptRecordException changing) {
            // The node is writing or deleting the file.
        }
        return whole;
    }
}
