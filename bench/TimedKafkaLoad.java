import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Runs TimedLoad with a Java producer on its defaults, which include {@code acks=all}. */
public record TimedKafkaLoad(KafkaProducer<byte[], byte[]> producer, String topic) implements TimedLoad.Client {

  public static void main(String[] arguments) {
    Load.start(() -> TimedLoad.serve((port, topic, _) -> new TimedKafkaLoad(
        new KafkaProducer<>(Map.of("bootstrap.servers", "127.0.0.1:" + port), new ByteArraySerializer(), new ByteArraySerializer()), topic)));
  }

  @Override
  public void send(int partition, byte[] value, Runnable onAcknowledged) {
    producer.send(new ProducerRecord<>(topic, partition, null, value), (_, failure) -> {
      Load.exitOn(failure);
      onAcknowledged.run();
    });
  }

  @Override
  public void close() {
    producer.close();
  }
}
