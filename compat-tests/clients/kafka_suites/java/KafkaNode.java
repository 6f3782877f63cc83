package muir.suites;

import com.sun.net.httpserver.HttpServer;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import javax.management.JMException;
import javax.management.ObjectName;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

/** KafkaNode PORT FILE: a process of Apache Kafka that tells, as Muir does, whether it is ready and what metadata it has applied. */
public final class KafkaNode {
    public static void main(String[] arguments) throws Exception {
        KafkaRaftServer server = new KafkaRaftServer(new KafkaConfig(Utils.loadProps(arguments[1]), false), Time.SYSTEM);
        Runtime.getRuntime().addShutdownHook(new Thread(server::shutdown));
        try {
            server.startup();
        } catch (Throwable e) {
            System.out.println(e);
            Runtime.getRuntime().halt(1);
        }
        HttpServer pages = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])), 0);
        pages.createContext("/", exchange -> {
            byte[] page = (metric("kafka_server_brokermetadatametrics_last_applied_record_offset",
                               "kafka.server:type=broker-metadata-metrics", "last-applied-record-offset")
                + metric("kafka_controller_kafkacontroller_lastappliedrecordoffset",
                    "kafka.controller:type=KafkaController,name=LastAppliedRecordOffset", "Value")
                + metric("kafka_controller_controllerstats_uncleanleaderelections_total",
                    "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec", "Count"))
                              .getBytes();
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
            exchange.close();
        });
        pages.start();
    }

    private static String metric(String name, String bean, String attribute) {
        try {
            return name + " " + ManagementFactory.getPlatformMBeanServer().getAttribute(new ObjectName(bean), attribute) + "\n";
        } catch (JMException absent) {
            return "\n";
        }
    }
}
