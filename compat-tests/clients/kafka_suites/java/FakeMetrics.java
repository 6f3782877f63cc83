package muir.suites;

import com.yammer.metrics.core.Gauge;
import com.yammer.metrics.core.Meter;
import com.yammer.metrics.core.MetricName;
import com.yammer.metrics.core.MetricsRegistry;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

/** Metrics that tests look up in their own JVM. Each is the sum of what the nodes of the calling test export. */
final class FakeMetrics {
    private FakeMetrics() {}

    static void register() {
        add(Gauge.class, "kafka.network", "SocketServer", "ExpiredConnectionsKilledCount", "",
            "kafka_network_socketserver_expiredconnectionskilledcount");
        add(Meter.class, "kafka.controller", "ControllerStats", "UncleanLeaderElectionsPerSec", "",
            "kafka_controller_controllerstats_uncleanleaderelections_total");
        add(Meter.class, "kafka.server", "ShareGroupMetrics", "RecordAcknowledgementsPerSec", ",ackType=Renew",
            "kafka_server_sharegroupmetrics_recordacknowledgements_total{ackType=\"Renew\"}");
    }

    /** Returns a broker's metrics of authentication. Tests of other metrics are rejected: their absence could let them pass. */
    static Metrics ofAuthentication(Node node) {
        if (StackWalker.getInstance().walk(frames -> frames.noneMatch(f -> f.getMethodName().contains("confirmReauthenticationMetrics"))))
            throw new UnsupportedTest("calls BrokerServer.metrics");
        Metrics metrics = new Metrics();
        for (String name : List.of("expired-connections-killed-count", "failed-reauthentication-total", "successful-reauthentication-total",
                 "successful-authentication-no-reauth-total"))
            metrics.addMetric(metrics.metricName(name, "socket-server-metrics"),
                (Measurable) (config, now) -> Math.max(0, node.metric("kafka_server_socket_server_metrics_" + name.replace('-', '_'))));
        return metrics;
    }

    @SuppressWarnings("unchecked")
    private static void add(Class<?> kind, String group, String type, String name, String tags, String exported) {
        Object meter = Dispatcher.convert(kind, new Dispatcher.Fake() {
            Object value() { return (double) count(); }
            long count() { return TestRun.current().nodes.stream().mapToLong(n -> Math.max(0, n.metric(exported))).sum(); }
            void stop() {}
        });
        try {
            var all = MetricsRegistry.class.getDeclaredField("metrics");
            all.setAccessible(true);
            ((Map<MetricName, Object>) all.get(KafkaYammerMetrics.defaultRegistry()))
                .putIfAbsent(new MetricName(group, type, name, null, group + ":type=" + type + ",name=" + name + tags), meter);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
