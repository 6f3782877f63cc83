import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.AfterRollbackProcessor;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Turns each record of "orders" into one of "shipments" in a transaction.  An order that begins with "flaky" fails once after
 * its shipment was sent.  One that begins with "poison" always fails, and ends in the dead letter topic "orders-dlt".
 */
@SpringBootConfiguration
@EnableAutoConfiguration
public class Shipping {
    public static void main(String[] arguments) {
        SpringApplication.run(Shipping.class, arguments);
    }

    @Bean
    KafkaAdmin.NewTopics topics() {
        return new KafkaAdmin.NewTopics(TopicBuilder.name("shipments").partitions(3).replicas(3).build(),
                                        TopicBuilder.name("orders-dlt").partitions(3).replicas(3).build());
    }

    @Bean
    AfterRollbackProcessor<Object, Object> retryOnce(KafkaTemplate<Object, Object> template) {
        return new DefaultAfterRollbackProcessor<>(new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 1), template, true);
    }

    @Bean
    Listener listener(KafkaTemplate<Object, Object> template) {
        return new Listener(template, ConcurrentHashMap.newKeySet());
    }

    record Listener(KafkaTemplate<Object, Object> template, Set<String> failedOnce) {
        @KafkaListener(topics = "orders", groupId = "shipping")
        void ship(String order, @Header(KafkaHeaders.RECEIVED_KEY) String key) {
            template.send("shipments", key, "shipped " + order).join();
            if (order.startsWith("poison") || (order.startsWith("flaky") && failedOnce.add(order))) {
                throw new IllegalStateException("refused " + order);
            }
        }
    }
}
