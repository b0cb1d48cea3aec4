import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Commits offsets after processing. After a crash, the uncommitted orders are processed again. */
void main(String[] arguments) throws Exception {
  String run = arguments[0];
  try (var consumer = Clients.consumer("invoicing-" + run);
      var producer = Clients.producer()) {
    consumer.subscribe(List.of("orders-" + run));
    while (true) {
      var orders = consumer.poll(Duration.ofMillis(100));
      for (ConsumerRecord<String, String> order : orders) {
        producer.send(new ProducerRecord<>("invoices-" + run, order.key(), Clients.invoice(order)));
      }
      producer.flush();
      consumer.commitSync();
    }
  }
}
