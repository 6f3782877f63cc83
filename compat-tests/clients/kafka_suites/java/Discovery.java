package muir.suites;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.function.Predicate;
import java.util.jar.JarFile;
import net.bytebuddy.jar.asm.ClassReader;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/** Finds the tests of a jar that start a cluster. */
final class Discovery {
    private static final String ANNOTATIONS = "org\\.apache\\.kafka\\.common\\.test\\.api\\.Cluster(Test|Tests|Template)";

    private Discovery() {}

    static boolean isClusterTest(Method method) {
        return Arrays.stream(method.getAnnotations()).anyMatch(a -> a.annotationType().getName().matches(ANNOTATIONS));
    }

    /**
     * Returns JUnit's ids of the selected methods. `only` may restrict them to a list with commas. The kind `cluster` has the tests
     * with a ClusterTest or a KafkaClusterTestKit. Tests of a QuorumTestHarness have the kind `sasl` if they change the JAAS settings
     * of the JVM, and otherwise `scala`.
     */
    static Set<String> methods(String jar, String kind, String only) throws IOException {
        List<String> entries = only.isEmpty() ? List.of() : List.of(only.split(","));
        Predicate<String> isWanted = id -> Selection.includes(Selection.nameOf(id)) && Selection.includes(entries, Selection.nameOf(id));
        Set<String> wholeClasses = new HashSet<>();
        List<DiscoverySelector> selectors = new ArrayList<>();
        for (String type : testClasses(jar)) {
            if (!isWanted.test("[class:" + type + "]")) continue;
            String code = codeWithSuperclasses(type.replace('.', '/'));
            boolean isScala = code.contains(" extends kafka/server/QuorumTestHarness ");
            if (!kind.equals(!isScala ? "cluster" : code.contains("kafka/api/SaslSetup") ? "sasl" : "scala")) continue;
            // These test how the client gets a token, and cannot be loaded without a further library.
            if (code.contains("MockOAuth2Server")) continue;
            if (isScala || code.contains("common/test/KafkaClusterTestKit")) wholeClasses.add(type);
            if (wholeClasses.contains(type) || code.contains("common/test/api/ClusterTe"))
                selectors.add(DiscoverySelectors.selectClass(type));
        }
        TestPlan plan = RunTests.launcher().discover(RunTests.request(selectors));
        Set<String> ids = new LinkedHashSet<>();
        for (TestIdentifier root : plan.getRoots()) {
            for (TestIdentifier test : plan.getDescendants(root)) {
                if (!(test.getSource().orElse(null) instanceof MethodSource method)) continue;
                boolean startsCluster = wholeClasses.contains(method.getClassName()) || isClusterTest(method.getJavaMethod());
                if (startsCluster && isWanted.test(test.getUniqueId())) ids.add(test.getUniqueId());
            }
        }
        return ids;
    }

    private static List<String> testClasses(String jar) throws IOException {
        try (JarFile file = new JarFile(jar)) {
            return file.stream()
                .map(entry -> entry.getName())
                .filter(name -> name.matches("[^$]*Test[^$/]*(\\$\\w+Test)?\\.class"))
                .map(name -> name.replaceFirst("\\.class$", "").replace('/', '.'))
                .toList();
        }
    }

    /** Returns the class files as text, in which the names of the classes that they use can be searched. */
    private static String codeWithSuperclasses(String type) throws IOException {
        if (!type.contains("kafka/")) return "";
        try (InputStream in = ClassLoader.getSystemResourceAsStream(type + ".class")) {
            if (in == null) return "";
            byte[] bytes = in.readAllBytes();
            String parent = new ClassReader(bytes).getSuperName();
            return new String(bytes, StandardCharsets.ISO_8859_1) + " extends " + parent + " " + codeWithSuperclasses(parent);
        }
    }
}
