import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** A source connector that writes the lines `KEY VALUE` of the growing `file` to `topic`.  Its offset is a number of lines. */
public final class LineSource extends SourceConnector {
    private static final String VERSION = "1";
    private static final int POLL_MS = 20;

    private Map<String, String> settings;

    /** The only task of the connector. */
    public static final class LineTask extends SourceTask {
        private Map<String, String> partition;
        private String topic;
        private int linesRead;

        @Override
        public void start(Map<String, String> settings) {
            partition = Map.of("file", settings.get("file"));
            topic = settings.get("topic");
            Map<String, Object> offset = context.offsetStorageReader().offset(partition);
            linesRead = offset == null ? 0 : ((Number) offset.get("lines")).intValue();
        }

        @Override
        public List<SourceRecord> poll() throws InterruptedException {
            Thread.sleep(POLL_MS);
            String[] lines;
            try {
                lines = Files.readString(Path.of(partition.get("file"))).split("\n", -1);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            var records = new ArrayList<SourceRecord>();
            while (linesRead < lines.length - 1) {  // The last line is not complete.
                String[] words = lines[linesRead++].split(" ");
                records.add(new SourceRecord(partition, Map.of("lines", linesRead), topic, Schema.STRING_SCHEMA, words[0],
                    Schema.STRING_SCHEMA, words[1]));
            }
            return records;
        }

        @Override
        public void stop() {}

        @Override
        public String version() {
            return VERSION;
        }
    }

    @Override
    public void start(Map<String, String> given) {
        settings = given;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return LineTask.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int tasksMax) {
        return List.of(settings);
    }

    @Override
    public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> given) {
        return ExactlyOnceSupport.SUPPORTED;
    }

    @Override
    public ConfigDef config() {
        return new ConfigDef();
    }

    @Override
    public void stop() {}

    @Override
    public String version() {
        return VERSION;
    }
}
