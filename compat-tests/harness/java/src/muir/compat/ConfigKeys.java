// test compat/config-keys tier=first seconds=60: {java} muir.compat.ConfigKeys {root}/server/config/testdata/keys.tsv

package muir.compat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.DynamicBrokerConfig;
import org.apache.kafka.server.config.QuotaConfig;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints every configuration key that Apache Kafka defines: one row a key, tab-separated, in the format of
 * server/config/testdata/keys.tsv.  With that file as argument it compares instead, and fails if a row differs.
 */
public final class ConfigKeys {
    private static final String HEADING =
        String.join("\t", "resource", "name", "type", "default", "valid", "empty_null", "importance", "internal", "update");

    public static void main(String[] arguments) throws IOException {
        List<String> rows = rows();
        if (arguments.length == 0) {
            rows.forEach(System.out::println);
            return;
        }
        List<String> recorded = Files.readAllLines(Path.of(arguments[0]));
        int different = printOnlyIn(rows, recorded, "Kafka ") + printOnlyIn(recorded, rows, "record");
        System.out.printf("configuration keys compared: %d, rows that differ: %d%n", rows.size() - 1, different);
        System.exit(different == 0 && rows.equals(recorded) ? 0 : 1);
    }

    private static int printOnlyIn(List<String> rows, List<String> others, String whose) {
        Set<String> known = new HashSet<>(others);
        List<String> missing = rows.stream().filter(row -> !known.contains(row)).toList();
        missing.forEach(row -> System.out.println(whose + ": " + row));
        return missing.size();
    }

    private static List<String> rows() {
        List<String> rows = new ArrayList<>(List.of(HEADING));
        Map<String, String> modes = DynamicBrokerConfig.dynamicConfigUpdateModes();
        Map<String, ConfigDef.ConfigKey> broker = new TreeMap<>(AbstractKafkaConfig.CONFIG_DEF.configKeys());
        Map<String, ConfigDef.ConfigKey> dynamicOnly = QuotaConfig.brokerQuotaConfigs().configKeys();
        broker.putAll(dynamicOnly);
        broker.forEach((name, key) -> rows.add(row("broker", key,
            dynamicOnly.containsKey(name) ? "cluster-wide" : modes.getOrDefault(name, "read-only"))));
        add("topic", LogConfig.configKeys(), rows);
        add("group", GroupConfig.CONFIG_DEF.configKeys(), rows);
        add("client-metrics", ClientMetricsConfigs.configDef().configKeys(), rows);
        return rows;
    }

    private static void add(String resource, Map<String, ConfigDef.ConfigKey> keys, List<String> rows) {
        new TreeMap<>(keys).values().forEach(key -> rows.add(row(resource, key, "")));
    }

    private static String row(String resource, ConfigDef.ConfigKey key, String update) {
        return String.join("\t", resource, key.name, key.type.toString(), defaultOf(key),
            key.validator == null ? "" : key.validator.toString(), listFlags(key), key.importance.toString(),
            String.valueOf(key.internalConfig), update);
    }

    private static String defaultOf(ConfigDef.ConfigKey key) {
        if (!key.hasDefault()) {
            return "required";
        }
        return key.defaultValue == null ? "null" : "=" + ConfigDef.convertToString(key.defaultValue, key.type);
    }

    /** What a list may be besides a list with elements: "empty", "null", both or neither. */
    private static String listFlags(ConfigDef.ConfigKey key) {
        if (!(key.validator instanceof ConfigDef.ValidList)) {
            return "";
        }
        return (isValid(key, List.of()) ? "empty" : "") + (isValid(key, null) ? "null" : "");
    }

    private static boolean isValid(ConfigDef.ConfigKey key, Object value) {
        try {
            key.validator.ensureValid(key.name, value);
            return true;
        } catch (ConfigException e) {
            return false;
        }
    }

    private ConfigKeys() {}
}
