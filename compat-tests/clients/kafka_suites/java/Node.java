package muir.suites;

import java.io.*;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;

/** One process of Muir, or of Apache Kafka, with the settings that the test gave to the server in its own process. */
final class Node {
    static final String MUIR = System.getProperty("suites.muir"), KAFKA_LIBS = System.getProperty("suites.kafka.libs", "");
    static final boolean IS_KAFKA = !KAFKA_LIBS.isEmpty();
    private static final Pattern LISTENER = Pattern.compile("(.+)://(.*):(-?\\d+)");
    private static final Pattern CLASS_KEY = Pattern.compile(".*(\\.class|\\.class\\.name|reporters|assignors|security\\.providers)");
    private static final Pattern CLASS_OF_A_TEST = Pattern.compile(".*(\\$|Test|Mock|Dummy|RackAware.*Assignor).*");

    final TestRun test = TestRun.current();
    final KafkaConfig config;
    final int id;
    final MetaPropertiesEnsemble directories;
    final NodeMetadata metadata;
    final CompletableFuture<Integer> firstPort = new CompletableFuture<>();
    BootstrapMetadata bootstrap;
    volatile boolean isBroker, isController;
    private final CompletableFuture<Map<Integer, InetSocketAddress>> voters;
    private final Collection<InetSocketAddress> bootstrapServers;
    private final Map<String, Integer> ports;
    private final Properties settings = new Properties();
    private final List<AuthenticatingRelay> relays = new ArrayList<>();
    private final int adminPort = test.port();
    private final String name;
    private String javaOptions = "";
    volatile boolean wasStarted;
    private volatile Map<String, String> dynamic = Map.of();
    private volatile Process process;

    Node(KafkaConfig config, MetaPropertiesEnsemble directories, CompletableFuture<Map<Integer, InetSocketAddress>> voters,
        Collection<InetSocketAddress> bootstrapServers, Map<String, Integer> ports) throws IOException {
        if (test.folder == null) throw new UnsupportedTest("starts its cluster once for the whole class");
        this.config = config;
        this.id = config.nodeId();
        this.directories = directories;
        this.voters = voters;
        this.bootstrapServers = bootstrapServers;
        this.ports = ports;
        this.metadata = new NodeMetadata(this);
        this.name = "node-" + id;
        config.originals().forEach((k, v) -> {
            if (v != null) settings.put(k, text(v));
        });
        if (!hasRole("broker")) settings.put("log.dirs", config.metadataLogDir()); // All nodes would share the default.
        for (String property : List.of("java.security.auth.login.config", "java.security.krb5.conf")) {
            String file = System.getProperty(property);
            if (file == null || !new File(file).exists()) continue;
            javaOptions += " -D" + property + "="
                + Files.copy(Path.of(file), test.folder.resolve(name + "." + property), StandardCopyOption.REPLACE_EXISTING);
        }
        test.nodes.add(this);
    }

    private static String text(Object v) {
        if (v instanceof Collection<?> c) return c.stream().map(Node::text).collect(Collectors.joining(","));
        return v instanceof Password p ? p.value() : v instanceof Class<?> c ? c.getName() : v.toString();
    }

    private static List<String> split(String list) {
        return list == null ? List.of() : Arrays.stream(list.split(",")).map(String::trim).filter(s -> !s.isEmpty()).toList();
    }

    private static List<Matcher> listeners(String list) {
        return split(list).stream().map(LISTENER::matcher).filter(Matcher::matches).toList();
    }
    private static String nameOf(Matcher listener) { return listener.group(1).toUpperCase(Locale.ROOT); }
    boolean hasRole(String role) { return settings.getProperty("process.roles").contains(role); }
    private boolean isOfController(String listener) {
        return split(settings.getProperty("controller.listener.names").toUpperCase(Locale.ROOT)).contains(listener);
    }
    private String protocolOf(String listener) {
        return config.effectiveListenerSecurityProtocolMap().get(new org.apache.kafka.common.network.ListenerName(listener)).name;
    }
    private Path log() { return test.folder.resolve(name + ".log"); }

    /** Returns the settings, with the dynamic ones from the node's metadata. Tests poll this until a change has arrived. */
    KafkaConfig currentConfig() throws IOException {
        if (test.hasEnded || !isAlive()) return config;
        Map<String, String> now = new HashMap<>();
        for (String broker : List.of("", "" + id))
            now.putAll(metadata.image().configs().configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, broker)));
        if (!now.equals(dynamic)) {
            Map<Object, Object> all = new HashMap<>(settings);
            all.putAll(now);
            try {
                config.updateCurrentConfig(withAddedSettings(all));
            } catch (RuntimeException notAllowed) {
            }
            dynamic = now;
        }
        return config;
    }

    private Map<String, String> addedSettings() {
        if (IS_KAFKA) return Map.of();
        // The tests expect that old clients are rejected, as in Kafka 4.
        return Map.of("muir.shards", "2", "muir.admin.listener", "127.0.0.1:" + adminPort, "muir.old.clients.enable", "false");
    }

    /** DescribeConfigs also lists the keys that this harness adds, and a test compares their number with nonInternalValues. */
    private KafkaConfig withAddedSettings(Map<Object, Object> given) {
        return new KafkaConfig(given, false) {
            @Override
            public Map<String, ?> nonInternalValues() {
                Map<String, Object> values = new HashMap<>(super.nonInternalValues());
                values.putAll(addedSettings());
                return values;
            }
        };
    }

    int port(String listener) {
        for (Matcher l : listeners(settings.getProperty("listeners", "PLAINTEXT://:9092"))) {
            if (!nameOf(l).equalsIgnoreCase(listener)) continue;
            int given = Integer.parseInt(l.group(3));
            return given > 0 ? given : ports.computeIfAbsent(nameOf(l), k -> test.port());
        }
        throw new org.apache.kafka.common.KafkaException("node " + id + " has no listener " + listener);
    }

    /** A node with both roles is one process: to stop or start one role of it, it is restarted with the other roles. */
    synchronized void run(boolean broker, boolean controller) throws Exception {
        if (!wasStarted && (broker || controller)) {
            broker = hasRole("broker");
            controller = hasRole("controller");
        }
        if (broker == isBroker && controller == isController) return;
        if (test.hasEnded) {
            kill();
            return;
        }
        stop();
        if (broker || controller) start(broker, controller);
    }

    synchronized void set(boolean isBrokerRole, boolean on) throws Exception {
        run(isBrokerRole ? on : isBroker, isBrokerRole ? isController : on);
    }

    private void start(boolean broker, boolean controller) throws Exception {
        if (controller) firstPort.complete(port(split(settings.getProperty("controller.listener.names")).get(0)));
        Path file = test.folder.resolve(name + ".properties");
        try (OutputStream out = Files.newOutputStream(file)) {
            fileFor(broker, controller).store(out, null);
        }
        if (!wasStarted) Directories.formatIfNew(this, file);
        wasStarted = true;
        List<String> command = new ArrayList<>(List.of(MUIR, "broker"));
        if (IS_KAFKA) {
            command = new ArrayList<>(List.of("java", "-Xmx400m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"));
            if (!javaOptions.isEmpty()) command.addAll(List.of(javaOptions.trim().split(" ")));
            command.addAll(
                List.of("-cp", System.getProperty("suites.classes") + ":" + KAFKA_LIBS + "/*", KafkaNode.class.getName(), "" + adminPort));
        }
        command.add(file.toString());
        Process started = process = builder(command).redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile())).start();
        isBroker = broker;
        isController = controller;
        // A controller is ready only with a majority of the voters, which the test may start later.
        long end = System.currentTimeMillis() + (broker || IS_KAFKA ? 150_000 : 5_000);
        for (int pause = 10; !isReady(broker); pause = Math.min(200, pause + 10)) {
            if (started.waitFor(pause, TimeUnit.MILLISECONDS)) {
                process = null;
                kill();
                if (started.exitValue() > 128) test.crash = name + " ended with " + started.exitValue() + " at its start";
                throw new RuntimeException(name + " did not start: " + lastWarning());
            }
            if (System.currentTimeMillis() < end) continue;
            if (broker) throw new RuntimeException(name + " did not become ready: " + lastWarning());
            break;
        }
    }

    ProcessBuilder builder(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("KAFKA_OPTS", javaOptions.trim());
        return builder;
    }

    private boolean isReady(boolean broker) throws IOException {
        if (get("/readyz") == null) return false;
        var registration = broker ? metadata.image().cluster().broker(id) : null;
        return !broker || registration != null && !registration.fenced();
    }

    private Properties fileFor(boolean broker, boolean controller) throws Exception {
        Properties p = new Properties();
        p.putAll(addedSettings());
        p.putAll(settings);
        if (!IS_KAFKA && "".equals(p.getProperty("group.share.persister.class.name"))) { // Muir always stores the state of share groups
            p.putIfAbsent("share.coordinator.state.topic.replication.factor", "1");
            p.putIfAbsent("share.coordinator.state.topic.min.isr", "1");
            p.putIfAbsent("share.coordinator.state.topic.num.partitions", "1");
        }
        p.put("process.roles", broker && controller ? "broker,controller" : broker ? "broker" : "controller");
        if (!split(p.getProperty("controller.quorum.voters")).isEmpty())
            p.put("controller.quorum.voters",
                text(voters.get(60, TimeUnit.SECONDS).entrySet().stream().map(v -> v.getKey() + "@" + address(v.getValue())).toList()));
        if (p.getProperty("controller.quorum.bootstrap.servers", "").endsWith(":0"))
            p.put("controller.quorum.bootstrap.servers",
                text((bootstrapServers.isEmpty() ? voters.get(60, TimeUnit.SECONDS).values() : bootstrapServers)
                        .stream()
                        .map(Node::address)
                        .toList()));
        for (String key : List.of("listeners", "advertised.listeners")) {
            List<String> kept = new ArrayList<>();
            for (Matcher l : listeners(p.getProperty(key))) {
                if (hasRole("broker") && hasRole("controller") && !(isOfController(nameOf(l)) ? controller : broker)) continue;
                kept.add(l.group(1) + "://" + l.group(2) + ":" + (Integer.parseInt(l.group(3)) > 0 ? l.group(3) : port(nameOf(l))));
            }
            if (kept.isEmpty()) p.remove(key);
            else p.put(key, text(kept));
        }
        if (CLASS_OF_A_TEST.matcher(p.getProperty("principal.builder.class", "")).matches()) replacePrincipalBuilder(p);
        for (String key : p.stringPropertyNames())
            if (CLASS_KEY.matcher(key).matches() && CLASS_OF_A_TEST.matcher(p.getProperty(key)).matches())
                throw new UnsupportedTest("the server must load a Java class of the test: " + key);
        if (IS_KAFKA && p.getProperty("remote.log.storage.system.enable", "").equals("true"))
            throw new UnsupportedTest("the process of Apache Kafka has no plug-in for tiered storage");
        TieredSettings.replacePlugins(p, test.folder);
        return p;
    }

    private static String address(InetSocketAddress a) { return a.getHostString() + ":" + a.getPort(); }

    /**
     * Emulates a principal builder that names one user for each PLAINTEXT listener. A super user becomes ANONYMOUS, and a relay
     * authenticates any other.
     */
    private void replacePrincipalBuilder(Properties p) throws Exception {
        Map<String, String> protocols = new TreeMap<>();
        config.effectiveListenerSecurityProtocolMap().forEach((l, protocol) -> protocols.put(l.value(), protocol.name));
        List<String> bound = new ArrayList<>();
        for (Matcher l : listeners(p.getProperty("listeners"))) {
            String listener = nameOf(l),
                   principal = protocolOf(listener).equals("PLAINTEXT")
                ? AuthenticatingRelay.principal(p.getProperty("principal.builder.class"), listener)
                : "";
            if (List.of(p.getProperty("super.users", "none").split(";")).contains(principal)) {
                bound.add(l.group());
                continue;
            }
            if (!principal.matches("User:\\w+") || isOfController(listener) || listener.equals(config.interBrokerListenerName().value()))
                return;
            String user = principal.substring(5), prefix = "listener.name." + listener.toLowerCase(Locale.ROOT) + ".";
            int nodePort = test.port();
            p.putIfAbsent("advertised.listeners", p.getProperty("listeners"));
            bound.add(listener + "://" + l.group(2) + ":" + nodePort);
            protocols.put(listener, "SASL_PLAINTEXT");
            p.put(prefix + "sasl.enabled.mechanisms", "PLAIN");
            p.put(prefix + "plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_" + user + "=\"" + user + "\";");
            relays.add(new AuthenticatingRelay(port(listener), nodePort, user));
        }
        p.put("listeners", text(bound));
        p.put("listener.security.protocol.map", text(protocols.entrySet().stream().map(e -> e.getKey() + ":" + e.getValue()).toList()));
        p.put("super.users", p.getProperty("super.users", "") + ";User:ANONYMOUS");
        p.remove("principal.builder.class");
    }

    private void stop() throws Exception {
        Process running = process;
        if (running != null && running.isAlive()) {
            metadata.image();
            process = null;
            running.destroy();
            try {
                if (!running.waitFor(150, TimeUnit.SECONDS)) test.crash = name + " did not stop in 150 s";
                else if (running.exitValue() != 0 && running.exitValue() != 143)
                    test.crash = name + " ended with " + running.exitValue() + " when it was stopped: " + lastWarning();
            } finally {
                running.destroyForcibly();
            }
        }
        kill();
    }

    void kill() {
        Process running = process;
        process = null;
        isBroker = isController = false;
        if (running != null) {
            if (!running.isAlive() && running.exitValue() > 128)
                test.crash = name + " ended with " + running.exitValue() + ": " + lastWarning();
            running.destroyForcibly().onExit().join();
        }
        relays.forEach(AuthenticatingRelay::close);
        relays.clear();
    }

    boolean isAlive() {
        Process p = process;
        return p != null && p.isAlive();
    }

    String lastWarning() {
        try {
            List<String> lines = Files.readAllLines(log(), StandardCharsets.ISO_8859_1);
            lines.removeIf(l -> l.contains(" INFO ") || l.startsWith("\t"));
            return lines.isEmpty() ? "" : lines.get(lines.size() - 1);
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Returns the response of the admin listener, or null if the request fails. */
    private String get(String page) {
        try (Socket s = new Socket("127.0.0.1", adminPort)) {
            s.setSoTimeout(20_000);
            s.getOutputStream().write(("GET " + page + " HTTP/1.1\r\nHost: 127.0.0.1:" + adminPort + "\r\nConnection: close\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            String response = new String(s.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
            return response.startsWith("HTTP/1.1 200") ? response : null;
        } catch (IOException e) {
            return null;
        }
    }

    /** Returns the last offset of the metadata that the process has applied, or -1. */
    long applied() {
        return metric(isBroker ? "kafka_server_brokermetadatametrics_last_applied_record_offset"
                               : "kafka_controller_kafkacontroller_lastappliedrecordoffset");
    }

    /** Returns the value of a metric, or -1. For a name without labels it returns the sum. */
    long metric(String metric) {
        String page = isAlive() ? get("/metrics?prefix=" + metric.replaceFirst("\\{.*", "")) : null;
        Matcher m = Pattern.compile("(?m)^" + Pattern.quote(metric) + "(?:\\{.*\\})? (\\S+)").matcher(page == null ? "" : page);
        return m.results().map(r -> (long) Double.parseDouble(r.group(1))).reduce(Long::sum).orElse(-1L);
    }

    /** Sends a request to the listener that other nodes use. */
    @SuppressWarnings("unchecked")
    <T extends AbstractResponse> T send(boolean isBrokerRole, AbstractRequest request) throws IOException {
        String listener =
            isBrokerRole ? config.interBrokerListenerName().value() : split(settings.getProperty("controller.listener.names")).get(0);
        if (!protocolOf(listener).equals("PLAINTEXT")) throw new UnsupportedTest("reads the state of a node without a PLAINTEXT listener");
        try (Socket s = new Socket("127.0.0.1", port(listener))) {
            return (T) exchange(s, request);
        }
    }

    static AbstractResponse exchange(Socket s, AbstractRequest request) throws IOException {
        ByteBuffer body = request.serializeWithHeader(new RequestHeader(request.apiKey(), request.version(), "suites", 1));
        s.getOutputStream().write(ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array());
        s.setSoTimeout(30_000);
        DataInputStream in = new DataInputStream(s.getInputStream());
        ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        s.setSoTimeout(0);
        ResponseHeader.parse(response, request.apiKey().responseHeaderVersion(request.version()));
        return AbstractResponse.parseResponse(request.apiKey(), new ByteBufferAccessor(response), request.version());
    }
}
