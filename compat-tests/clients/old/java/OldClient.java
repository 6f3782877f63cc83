import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The commands `produce` and `consume` of drivers.py, for the Java clients from 0.10.2 on. */
public final class OldClient {
  // On a loaded machine, the default timeouts could make a client write or read a record twice.
  private static final String PATIENCE_MS = "100000";

  public static void main(String[] arguments) throws Exception {
    switch (arguments[0]) {
      case "produce" -> produce(arguments[1], arguments[2]);
      case "consume" -> consume(arguments[1], arguments[2]);
      default -> throw new IllegalArgumentException(arguments[0]);
    }
  }

  static Properties connection() {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", System.getenv("BOOTSTRAP"));
    String mechanism = System.getenv("SASL_MECHANISM");
    if (!mechanism.isEmpty()) {
      settings.put("security.protocol", "SASL_PLAINTEXT");
      settings.put("sasl.mechanism", mechanism);
      settings.put("sasl.jaas.config", "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";".formatted(
          mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
          System.getenv("SASL_USER"), System.getenv("SASL_PASSWORD")));
    }
    return settings;
  }

  private static void produce(String topic, String codec) throws Exception {
    Properties settings = connection();
    settings.putAll(Map.of("acks", "all", "retries", "600", "compression.type", codec, "linger.ms", "60000"));
    settings.put("request.timeout.ms", PATIENCE_MS);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (String line; (line = input.readLine()) != null; ) {
        String[] words = line.split(" ");
        List<Future<?>> results = new ArrayList<>();
        for (int i = 1; i < words.length; i += 2) {
          results.add(producer.send(new ProducerRecord<>(topic, Integer.parseInt(words[0]), words[i], words[i + 1])));
        }
        producer.flush();
        for (Future<?> result : results) {
          result.get();
        }
        System.out.println("acknowledged");
      }
    }
  }

  private static void consume(String topic, String group) {
    Properties settings = connection();
    settings.putAll(Map.of("group.id", group, "auto.offset.reset", "earliest", "auto.commit.interval.ms", "200"));
    settings.put("session.timeout.ms", PATIENCE_MS);
    AtomicBoolean isStopping = new AtomicBoolean();
    CountDownLatch closed = new CountDownLatch(1);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      isStopping.set(true);
      try {
        closed.await();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }));
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!isStopping.get()) {
        for (ConsumerRecord<String, String> record : consumer.poll(100)) {
          System.out.println("record " + record.partition() + " " + record.offset() + " " + record.key() + " " + record.value());
        }
      }
    } finally {
      closed.countDown();
    }
  }
}
