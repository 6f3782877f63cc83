import java.util.Scanner;
import java.util.function.Supplier;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts the image with the Kafka classes of Testcontainers for Java. programs.py describes the input and the output. */
@SuppressWarnings("deprecation")
public class Modules {
  private static final Scanner INPUT = new Scanner(System.in);

  public static void main(String[] names) {
    for (String name : names) {
      if (name.startsWith("apache")) {
        var image = DockerImageName.parse("muir:8.0.0").asCompatibleSubstituteFor("apache/kafka");
        var kafka = new KafkaContainer(image);
        if (name.endsWith("listener")) kafka.withListener("kafka:19092");
        serve(kafka, kafka::getBootstrapServers);
        continue;
      }
      var image = DockerImageName.parse("muir:8.0.0").asCompatibleSubstituteFor("confluentinc/cp-kafka");
      if (name.equals("confluent")) {
        var kafka = new ConfluentKafkaContainer(image);
        serve(kafka, kafka::getBootstrapServers);
      } else {
        var kafka = new org.testcontainers.containers.KafkaContainer(image);
        if (name.endsWith("kraft")) kafka.withKraft();
        serve(kafka, kafka::getBootstrapServers);
      }
    }
  }

  private static void serve(GenericContainer<?> kafka, Supplier<String> address) {
    kafka.start();
    System.out.println(address.get().replace("PLAINTEXT://", ""));
    INPUT.nextLine();
    kafka.stop();
  }
}
