// test compat/container-settings tier=deep seconds=120: LC_ALL=C.UTF-8 {java} muir.compat.ContainerEnvironments
//   {build}/muir

package muir.compat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import kafka.docker.KafkaDockerWrapper$;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Makes random environments, with and without a mounted server.properties, and compares the settings that the wrapper
 * of Apache Kafka's container image makes of them with those that `muir config --env-config=apache` prints.
 *
 *   ContainerEnvironments MUIR [COUNT [SEED]]
 */
public final class ContainerEnvironments {
    private static final List<String> VALUE_PARTS = List.of("a", "Z9", " ", "=", ":", "#", "!", ",", ";", "\"", "\\\\", "\\t",
        "\\n", "\\:", "\\u00e4", "\u00e4", "\u20ac", "\t", "/tmp/x", "-1");
    private static final List<String> OTHERS = List.of("KAFKA_HEAP_OPTS", "KAFKA_OPTS", "KAFKA_LOG4J_LOGGERS", "KAFKA_VERSION",
        "KAFKA_LOG4J_ROOT_LOGLEVEL", "KAFKA_JMX_OPTS", "KAFKA_JMX_PORT", "KAFKA_PORT", "PATH", "HOME", "CLUSTER_ID", "kafka_node_id");
    private static final List<String> KEYS = AbstractKafkaConfig.CONFIG_DEF.configKeys().keySet().stream()
        .filter(key -> !key.startsWith("config.providers")).sorted().toList();  // Muir resolves their variables at once.

    private final String muir;
    private final Random random;
    private final Path directory;

    private ContainerEnvironments(String muir, long seed) throws IOException {
        this.muir = muir;
        this.random = new Random(seed);
        this.directory = Files.createTempDirectory("environments-");
        for (String folder : List.of("default", "mounted", "final")) {
            Files.createDirectory(directory.resolve(folder));
        }
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        int count = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 300;
        long seed = arguments.length > 2 ? Long.parseLong(arguments[2]) : System.nanoTime();
        ContainerEnvironments environments = new ContainerEnvironments(arguments[0], seed);
        int different = 0;
        for (int i = 0; i < count; i++) {
            different += environments.compareOne() ? 0 : 1;
        }
        environments.removeFiles();
        System.out.printf("environments compared: %d, that differ: %d, seed %d%n", count, different, seed);
        System.exit(different == 0 ? 0 : 1);
    }

    private boolean compareOne() throws IOException, InterruptedException {
        Map<String, String> environment = randomEnvironment();
        Path mounted = directory.resolve("mounted/server.properties");
        Files.deleteIfExists(mounted);
        if (random.nextBoolean()) {
            Files.writeString(mounted, randomFile());
        }
        Map<String, String> expected = settingsOfKafka(environment);
        Map<String, String> actual = settingsOfMuir(environment, mounted);
        if (!expected.containsKey("log.dir")) {
            actual.remove("log.dir");  // Kafka's default there is lost with the container.
        }
        if (!expected.equals(actual)) {
            System.out.printf("environment %s%n  Kafka %s%n  Muir  %s%n", environment, expected, actual);
        }
        return expected.equals(actual);
    }

    private Map<String, String> settingsOfKafka(Map<String, String> environment) throws IOException {
        Path result = directory.resolve("final/server.properties");
        Files.writeString(result, "");
        var variables = scala.collection.immutable.Map$.MODULE$.from(CollectionConverters.asScala(environment));
        KafkaDockerWrapper$.MODULE$.prepareServerConfigs(directory.resolve("default"), directory.resolve("mounted"),
            directory.resolve("final"), variables);
        try (InputStream file = Files.newInputStream(result)) {
            return read(file);
        }
    }

    private Map<String, String> settingsOfMuir(Map<String, String> environment, Path mounted)
        throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(muir, "config", "--env-config=apache"));
        if (Files.exists(mounted)) {
            command.add(mounted.toString());
        }
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.to(
            directory.resolve("warnings").toFile()));
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        Map<String, String> settings = read(process.getInputStream());
        if (process.waitFor() != 0) {
            settings.put("error", Files.readString(directory.resolve("warnings")));
        }
        return settings;
    }

    private static Map<String, String> read(InputStream file) throws IOException {
        Properties properties = new Properties();
        properties.load(file);
        Map<String, String> settings = new TreeMap<>();
        properties.stringPropertyNames().forEach(name -> settings.put(name, properties.getProperty(name)));
        return settings;
    }

    private Map<String, String> randomEnvironment() {
        Map<String, String> environment = new TreeMap<>();
        int count = 1 + random.nextInt(12);
        for (int i = 0; i < count; i++) {
            environment.put(randomVariable(), randomValue());
        }
        environment.put("KAFKA_LISTENERS", "PLAINTEXT://:9092");  // Else the image's scripts add them before the wrapper runs.
        return environment;
    }

    private String randomVariable() {
        return switch (random.nextInt(10)) {
            case 0 -> any(OTHERS);
            case 1 -> "KAFKA_" + "_".repeat(random.nextInt(6)) + "X" + "_".repeat(random.nextInt(7)) + "Y" + random.nextInt(9);
            default -> "KAFKA_" + any(KEYS).replace("_", "__").replace("-", "___").replace(".", "_").toUpperCase();
        };
    }

    private String randomValue() {
        StringBuilder value = new StringBuilder();
        int count = random.nextInt(8);
        for (int i = 0; i < count; i++) {
            value.append(any(VALUE_PARTS));
        }
        if (random.nextInt(10) == 0) {
            value.append("\nsecond.line.").append(random.nextInt()).append("=x");
        }
        return value.toString();
    }

    private String randomFile() {
        StringBuilder file = new StringBuilder("# A mounted file\n");
        int count = random.nextInt(6);
        for (int i = 0; i < count; i++) {
            file.append(any(KEYS)).append('=').append(randomValue()).append('\n');
        }
        return file.toString();
    }

    private String any(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void removeFiles() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
