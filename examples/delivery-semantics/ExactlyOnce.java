import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Writes invoices and commits offsets in one transaction, so a crash rolls back both. */
void main(String[] arguments) throws Exception {
  String run = arguments[0];
  try (var consumer = Clients.consumer("invoicing-" + run);
      var producer = Clients.transactionalProducer("invoicing-" + run)) {
    producer.initTransactions(); // Aborts the previous process's open transaction.
    consumer.subscribe(List.of("orders-" + run));
    while (true) {
      var orders = consumer.poll(Duration.ofMillis(100));
      if (orders.isEmpty()) {
        continue;
      }
      producer.beginTransaction();
      Map<TopicPartition, OffsetAndMetadata> read = new HashMap<>();
      for (ConsumerRecord<String, String> order : orders) {
        producer.send(new ProducerRecord<>("invoices-" + run, order.key(), Clients.invoice(order)));
        read.put(
            new TopicPartition(order.topic(), order.partition()),
            new OffsetAndMetadata(order.offset() + 1));
      }
      producer.sendOffsetsToTransaction(read, consumer.groupMetadata());
      producer.commitTransaction();
    }
  }
}
