package muir.suites;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.ControlRecordUtils;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.metadata.util.BatchFileWriter;
import org.apache.kafka.server.common.Feature;

/** Repeats with `muir format` the formatting that the test has done with Kafka's classes. */
final class Directories {
    private Directories() {}

    static void formatIfNew(Node node, Path settings) throws Exception {
        Set<String> all = new TreeSet<>(node.hasRole("broker") ? node.config.logDirs() : List.of());
        all.add(node.config.metadataLogDir());
        for (String dir : all) {
            if (!new File(dir).getAbsolutePath().startsWith(System.getProperty("java.io.tmpdir")))
                throw new UnsupportedTest("needs the directory " + dir);
            if (!new File(dir).isDirectory()) continue;
            try (var files = Files.walk(Path.of(dir))) {
                if (files.filter(Files::isRegularFile).anyMatch(f -> !f.toString().matches(".*(/meta\\.properties|\\.checkpoint)"))) return;
            }
        }
        // The keys of SCRAM users cannot be turned back into arguments, so those directories stay Kafka's.
        if (Node.IS_KAFKA
            || node.bootstrap != null && !node.bootstrap.records().stream().allMatch(r -> r.message() instanceof FeatureLevelRecord)) {
            if (node.bootstrap != null) writeBootstrapFile(node);
            return;
        }
        List<String> command = new ArrayList<>(
            List.of(Node.MUIR, "format", "-c", settings.toString(), "--cluster-id=" + node.directories.clusterId().orElseThrow()));
        if (node.bootstrap != null) {
            command.addAll(List.of("--release-version", node.bootstrap.metadataVersion().version()));
            for (Feature f : Feature.PRODUCTION_FEATURES)
                if (f != Feature.KRAFT_VERSION)
                    command.addAll(List.of("--feature", f.featureName() + "=" + node.bootstrap.featureLevel(f.featureName())));
        }
        String voters = firstVoters(node.metadata.folder.resolve("00000000000000000000-0000000000.checkpoint"));
        if (!voters.isEmpty()) command.addAll(List.of("--initial-controllers", voters));
        else if (node.bootstrap != null && node.config.quorumConfig().voters().isEmpty()) command.add("--no-initial-controllers");
        for (String dir : all)
            for (File f : Objects.requireNonNullElse(new File(dir).listFiles(), new File[0])) TestRun.delete(f.toPath());
        Process format = node.builder(command).start();
        String output = new String(format.getInputStream().readAllBytes());
        if (format.waitFor() != 0)
            throw new RuntimeException("muir format: " + output.lines().reduce("", (a, b) -> b) + " " + command.subList(5, command.size()));
        for (var dir : node.directories.logDirProps().entrySet()) { // The test expects the directory ids that it chose.
            Path meta = Path.of(dir.getKey(), "meta.properties");
            if (dir.getValue().directoryId().isPresent() && Files.exists(meta))
                Files.writeString(meta,
                    Files.readString(meta).replaceAll("(?m)^directory\\.id=.*", "directory.id=" + dir.getValue().directoryId().get()));
        }
    }

    private static void writeBootstrapFile(Node node) throws IOException {
        Path file = Path.of(node.config.metadataLogDir(), "bootstrap.checkpoint");
        Files.deleteIfExists(file);
        try (BatchFileWriter writer = BatchFileWriter.open(file)) {
            writer.append(node.bootstrap.records());
        }
    }

    private static String firstVoters(Path snapshot) throws IOException {
        StringJoiner voters = new StringJoiner(",");
        if (Files.exists(snapshot)) {
            for (var batch : MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(snapshot))).batches()) {
                for (var record : batch) {
                    if (!batch.isControlBatch() || ControlRecordType.parse(record.key()) != ControlRecordType.KRAFT_VOTERS) continue;
                    for (var v : ControlRecordUtils.deserializeVotersRecord(record).voters()) {
                        var endpoint = v.endpoints().iterator().next();
                        voters.add(v.voterId() + "@" + endpoint.host() + ":" + endpoint.port() + ":" + v.voterDirectoryId());
                    }
                }
            }
        }
        return voters.toString();
    }
}
