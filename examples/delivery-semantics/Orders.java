import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

static final int COUNT = 1_000;

/** {@code write RUN} writes the orders; {@code check RUN} waits for the invoices and counts them. */
void main(String[] arguments) throws Exception {
  String run = arguments[1];
  if (arguments[0].equals("write")) {
    try (var producer = Clients.producer()) {
      for (int i = 0; i < COUNT; i++) {
        producer.send(new ProducerRecord<>("orders-" + run, "order-" + i, "order-" + i));
      }
    }
    return;
  }
  awaitEnd(run);
  Map<String, Integer> invoices = new HashMap<>();
  try (var consumer = Clients.consumer("check-" + run)) {
    consumer.subscribe(List.of("invoices-" + run));
    long quietSince = System.nanoTime();
    while (invoices.isEmpty() || System.nanoTime() - quietSince < 2_000_000_000L) {
      for (var invoice : consumer.poll(Duration.ofMillis(100))) {
        invoices.merge(invoice.key(), 1, Integer::sum);
        quietSince = System.nanoTime();
      }
    }
  }
  long one = invoices.values().stream().filter(count -> count == 1).count();
  IO.println(
      "%d orders have one invoice, %d have none, %d have two"
          .formatted(one, COUNT - invoices.size(), invoices.size() - one));
}

/** Waits until the program under test has committed the offsets of all orders. */
void awaitEnd(String run) throws Exception {
  try (var consumer = Clients.consumer("invoicing-" + run)) {
    var orders = new TopicPartition("orders-" + run, 0);
    long end = consumer.endOffsets(List.of(orders)).get(orders);
    OffsetAndMetadata read = null;
    while (read == null || read.offset() < end) {
      Thread.sleep(100);
      read = consumer.committed(Set.of(orders)).get(orders);
    }
  }
}
