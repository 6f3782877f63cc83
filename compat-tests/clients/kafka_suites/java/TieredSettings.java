package muir.suites;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/** Replaces the stores and metadata managers of Kafka's tests with the file store and the metadata topic. */
final class TieredSettings {
    private static final String AIVEN = "io.aiven.kafka.tieredstorage.";

    private TieredSettings() {}

    /** Changes nothing if tiered storage is off. All nodes of a test share the store in its folder. */
    static void replacePlugins(Properties p, Path folder) throws IOException {
        if (!p.getProperty("remote.log.storage.system.enable", "").equals("true")) return;
        String store = p.getProperty("remote.log.storage.manager.impl.prefix", "rsm.config.");
        String topic = p.getProperty("remote.log.metadata.manager.impl.prefix", "rlmm.config.") + "remote.log.metadata.topic.";
        p.keySet().removeIf(key -> key.toString().startsWith(store));
        p.remove("remote.log.metadata.manager.class.name");
        p.put("remote.log.storage.manager.class.name", AIVEN + "RemoteStorageManager");
        p.put(store + "storage.backend.class", AIVEN + "storage.filesystem.FileSystemStorage");
        p.put(store + "storage.root", Files.createDirectories(folder.resolve("store")).toString());
        p.put(store + "chunk.size", "4194304");
        p.putIfAbsent(topic + "num.partitions", "1");
        p.putIfAbsent(topic + "replication.factor", "1");
    }
}
