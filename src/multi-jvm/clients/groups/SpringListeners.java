import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ShareKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultShareConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties.ShareAckMode;
import org.springframework.kafka.support.ShareAcknowledgment;

/**
 * A Spring application with one share container for each acknowledgement mode. Each consumes the
 * topic "spring-MODE" in a group of the same name, and prints its deliveries. Usage:
 * SpringListeners.java BOOTSTRAP. It stops when its standard input ends.
 */
@EnableKafka
@Configuration(proxyBeanMethods = false)
public class SpringListeners {

  private static String bootstrap;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    try (var _ = new AnnotationConfigApplicationContext(SpringListeners.class)) {
      System.in.readAllBytes();
    }
  }

  @Bean
  ShareKafkaListenerContainerFactory<String, String> implicit() {
    return factory(ShareAckMode.IMPLICIT);
  }

  @Bean
  ShareKafkaListenerContainerFactory<String, String> explicit() {
    return factory(ShareAckMode.EXPLICIT);
  }

  @Bean
  ShareKafkaListenerContainerFactory<String, String> manual() {
    return factory(ShareAckMode.MANUAL);
  }

  private static ShareKafkaListenerContainerFactory<String, String> factory(ShareAckMode mode) {
    var factory =
        new ShareKafkaListenerContainerFactory<>(
            new DefaultShareConsumerFactory<>(
                Map.<String, Object>of("bootstrap.servers", bootstrap),
                StringDeserializer::new,
                StringDeserializer::new));
    factory.getContainerProperties().setShareAckMode(mode);
    factory.setConcurrency(2);
    return factory;
  }

  @KafkaListener(id = "spring-implicit", topics = "spring-implicit", containerFactory = "implicit")
  public void onImplicit(ConsumerRecord<String, String> job) {
    print(job);
  }

  /** The container accepts a record if the listener returns, and rejects it if it throws. */
  @KafkaListener(id = "spring-explicit", topics = "spring-explicit", containerFactory = "explicit")
  public void onExplicit(ConsumerRecord<String, String> job) {
    print(job);
    if (job.value().equals("poison")) {
      throw new IllegalArgumentException(job.value());
    }
  }

  @KafkaListener(id = "spring-manual", topics = "spring-manual", containerFactory = "manual")
  public void onManual(ConsumerRecord<String, String> job, ShareAcknowledgment acknowledgment) {
    print(job);
    if (job.value().equals("poison")) {
      acknowledgment.reject();
    } else if (job.value().equals("flaky") && job.deliveryCount().orElseThrow() == 1) {
      acknowledgment.release();
    } else {
      acknowledgment.acknowledge();
    }
  }

  private static void print(ConsumerRecord<String, String> job) {
    System.out.println(job.topic() + " " + job.value() + " " + job.deliveryCount().orElseThrow());
  }
}
