package shop;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Writes orders to a topic, and ships the orders that it reads from that topic. */
@SpringBootApplication
public class Shop {
  private final KafkaTemplate<String, String> kafka;
  private final Set<String> shipped = ConcurrentHashMap.newKeySet();

  Shop(KafkaTemplate<String, String> kafka) {
    this.kafka = kafka;
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }

  /** Returns a future that completes when the cluster has stored the order. */
  public CompletableFuture<?> place(String order) {
    return kafka.send("orders", order, order);
  }

  /** A record can be delivered again after a failure, so shipping is idempotent. */
  @KafkaListener(topics = "orders")
  void ship(String order) {
    shipped.add(order);
  }

  public Set<String> shipped() {
    return Set.copyOf(shipped);
  }
}
