package shop;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.extension.Extension;

/** Measures from when JUnit creates a class's extensions until a group has read a record. */
class FirstRecord implements Extension {
  private static final long START_NANOS = System.nanoTime();

  static void read(String name, String servers) throws Exception {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", servers, "group.id", "g", "auto.offset.reset", "earliest");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>("orders", "first")).get();
      consumer.subscribe(List.of("orders"));
      if (consumer.poll(Duration.ofMinutes(1)).isEmpty()) {
        throw new AssertionError("no record was read within one minute");
      }
      System.out.println("first-record " + name + " " + (System.nanoTime() - START_NANOS) / 1_000_000);
    }
  }
}
