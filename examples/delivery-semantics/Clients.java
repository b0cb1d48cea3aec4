import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Kafka clients and the order processing that the three programs share. */
final class Clients {

  static final String BOOTSTRAP =
      System.getenv().getOrDefault("MILENA_BOOTSTRAP", "127.0.0.1:9092");

  private static int count;

  private Clients() {}

  static KafkaConsumer<String, String> consumer(String group) {
    return new KafkaConsumer<>(
        Map.of(
            "bootstrap.servers", BOOTSTRAP,
            "group.id", group,
            "group.instance.id", "the-only-one", // Lets a restarted process resume at once.
            "enable.auto.commit", "false",
            "auto.offset.reset", "earliest",
            "isolation.level", "read_committed",
            "max.poll.records", "100"),
        new StringDeserializer(),
        new StringDeserializer());
  }

  static KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", BOOTSTRAP), new StringSerializer(), new StringSerializer());
  }

  static KafkaProducer<String, String> transactionalProducer(String transactionalId) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", BOOTSTRAP);
    settings.put("transactional.id", transactionalId);
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  /** Processes an order, which takes 3 ms, and prints the number of orders processed so far. */
  static String invoice(ConsumerRecord<String, String> order) throws InterruptedException {
    Thread.sleep(3);
    IO.println(++count);
    return "invoice for " + order.value();
  }
}
