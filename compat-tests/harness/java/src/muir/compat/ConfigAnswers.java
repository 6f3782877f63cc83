package muir.compat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Records how Apache Kafka describes configurations and judges changes of them, for the tests of server/config.
 *
 * <p>Arguments: the address of a new broker that runs on server/config/testdata/server.properties, and that folder.  It
 * writes describe-*.tsv, and the error and the message of each change in alter-configs.tsv.
 */
public final class ConfigAnswers {
    private static final Map<ConfigResource, Map<String, String>> SETTINGS = Map.of(
        new ConfigResource(ConfigResource.Type.BROKER, ""),
        Map.of("message.max.bytes", "2000000", "log.retention.ms", "7000", "log.cleaner.threads", "2"),
        new ConfigResource(ConfigResource.Type.BROKER, "1"),
        Map.of("log.segment.bytes", "2097152", "listener.name.plaintext.max.connections", "77"),
        new ConfigResource(ConfigResource.Type.TOPIC, "t"),
        Map.of("retention.bytes", "1234", "cleanup.policy", "compact", "internal.segment.bytes", "1048576"),
        new ConfigResource(ConfigResource.Type.GROUP, "g"),
        Map.of("consumer.session.timeout.ms", "50000", "share.isolation.level", "read_committed"),
        new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "m"),
        Map.of("interval.ms", "1000", "match", "client_id=a.*"));

    public static void main(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[1]);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
            admin.createTopics(Set.of(new NewTopic("t", 1, (short) 1))).all().get();
            admin.incrementalAlterConfigs(SETTINGS.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> operations(entry.getValue())))).all().get();
            TimeUnit.SECONDS.sleep(2); // The broker applies changed settings some time after the response.
            for (ConfigResource resource : SETTINGS.keySet()) {
                Files.write(folder.resolve("describe-" + fileName(resource) + ".tsv"), describe(admin, resource));
            }
            Path changes = folder.resolve("alter-configs.tsv");
            Files.write(changes, judge(admin, Files.readAllLines(changes)));
        }
    }

    private static String fileName(ConfigResource resource) {
        boolean isClusterDefault = resource.type() == ConfigResource.Type.BROKER && resource.isDefault();
        return isClusterDefault ? "cluster" : resource.type().name().toLowerCase().replace('_', '-');
    }

    private static Collection<AlterConfigOp> operations(Map<String, String> settings) {
        return settings.entrySet().stream()
            .map(entry -> new AlterConfigOp(new ConfigEntry(entry.getKey(), entry.getValue()), AlterConfigOp.OpType.SET))
            .toList();
    }

    private static List<String> describe(Admin admin, ConfigResource resource) throws Exception {
        var options = new DescribeConfigsOptions().includeSynonyms(true);
        List<String> rows = new ArrayList<>(List.of("name\tvalue\tsource\tread_only\tsensitive\ttype\tsynonyms"));
        admin.describeConfigs(Set.of(resource), options).all().get().get(resource).entries().stream()
            .sorted(Comparator.comparing(ConfigEntry::name)).map(ConfigAnswers::row).forEach(rows::add);
        return rows;
    }

    private static String row(ConfigEntry entry) {
        String synonyms = entry.synonyms().stream()
            .map(synonym -> synonym.name() + "=" + orNull(synonym.value()) + "@" + synonym.source())
            .collect(Collectors.joining("|"));
        return String.join("\t", entry.name(), orNull(entry.value()), entry.source().toString(),
            String.valueOf(entry.isReadOnly()), String.valueOf(entry.isSensitive()), entry.type().toString(), synonyms);
    }

    private static String orNull(String value) {
        return value == null ? "(null)" : value;
    }

    /** Asks for each change again, without making it.  Columns: resource, name, settings, error, message. */
    private static List<String> judge(Admin admin, List<String> rows) throws IOException, InterruptedException {
        List<String> judged = new ArrayList<>(rows.subList(0, 1));
        for (String row : rows.subList(1, rows.size())) {
            String[] columns = row.split("\t", -1);
            var resource = new ConfigResource(ConfigResource.Type.valueOf(columns[0].toUpperCase()), columns[1]);
            Map<String, String> settings = List.of(columns[2].split("[|]")).stream()
                .collect(Collectors.toMap(pair -> pair.split("=", 2)[0], pair -> pair.split("=", 2)[1]));
            String verdict = "NONE\t";
            try {
                admin.incrementalAlterConfigs(Map.of(resource, operations(settings)),
                    new AlterConfigsOptions().validateOnly(true)).all().get();
            } catch (ExecutionException e) {
                verdict = e.getCause().getClass().getSimpleName() + "\t" + e.getCause().getMessage();
            }
            judged.add(String.join("\t", columns[0], columns[1], columns[2], verdict));
        }
        return judged;
    }

    private ConfigAnswers() {}
}
