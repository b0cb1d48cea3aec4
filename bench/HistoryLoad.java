import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Reads topics from offset 0, with one consumer with default settings for each partition. The argument is the bootstrap servers. Each line
 * of the input has a topic, its number of partitions, and the seconds over which to spread the reads, or 0. The output has a line of JSON
 * for each partition.
 */
public final class HistoryLoad {

  private HistoryLoad() {}

  public static void main(String[] arguments) throws InterruptedException {
    for (Scanner input = new Scanner(System.in); input.hasNext(); ) {
      String topic = input.next();
      int partitions = input.nextInt();
      long spreadNanos = TimeUnit.SECONDS.toNanos(input.nextInt());
      for (Thread reader : IntStream.range(0, partitions)
          .mapToObj(partition -> Load.start(() -> read(arguments[0], new TopicPartition(topic, partition), spreadNanos))).toList()) {
        reader.join();
      }
    }
  }

  private static void read(String bootstrapServers, TopicPartition partition, long spreadNanos) throws InterruptedException {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrapServers, "auto.offset.reset", "none");
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition));
      long records = consumer.endOffsets(List.of(partition)).get(partition);
      consumer.seek(partition, 0);
      long startNanos = System.nanoTime();
      long firstNanos = 0;
      for (long read = 0; read < records; ) {
        int count = consumer.poll(Duration.ofSeconds(Load.TIMEOUT_S)).count();
        if (count == 0) {
          throw new IllegalStateException("timed out reading " + partition);
        }
        long elapsedNanos = System.nanoTime() - startNanos;
        firstNanos = read == 0 ? elapsedNanos : firstNanos;
        read += count;
        TimeUnit.NANOSECONDS.sleep(spreadNanos / records * read - elapsedNanos);
      }
      System.out.println(String.format(Locale.ROOT, "{\"first_record_ms\": %.1f, \"records_per_s\": %.0f}",
          firstNanos / 1e6, records * 1e9 / (System.nanoTime() - startNanos)));
    }
  }
}
