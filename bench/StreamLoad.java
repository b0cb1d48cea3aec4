import java.io.FileInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Runs streams with the Java client, one after another, until the input ends. streams.py describes the input and the output. */
public final class StreamLoad {

  private static final Scanner INPUT = new Scanner(System.in);
  private static final long KEY_STEP = 7919;

  /** The size of the records that establish the connections before the measurement. */
  private static final int MARKER_BYTES = 1;

  private final String bootstrap = INPUT.next();
  private final String topic = INPUT.next();
  private final int partitions = INPUT.nextInt();
  private final int records = INPUT.nextInt();
  private final int size = INPUT.nextInt();
  private final int rate = INPUT.nextInt();
  private final int keys = INPUT.nextInt();
  private final int consumers = INPUT.nextInt();
  private final int lingerMs = INPUT.nextInt();
  private final boolean produces = INPUT.nextInt() != 0;
  private final String propertiesFile = INPUT.nextLine().strip().split(" ")[0];

  private final CountDownLatch markers = new CountDownLatch(consumers * partitions);
  private final CountDownLatch reading = new CountDownLatch(consumers);
  private final long[] lateNs = new long[records];
  private final long[] ackNs = new long[records];

  public static void main(String[] arguments) {
    Load.start(() -> {
      while (INPUT.hasNext()) {
        new StreamLoad().run();
      }
    });
  }

  private void run() throws InterruptedException {
    if (produces) {
      produce();
    } else {
      awaitStart();
      startConsumers();
    }
    Load.await(reading, "the consumers");
    System.out.println("{\"records\":" + records + (rate > 0 ? percentiles("ack", ackNs) + percentiles("late", lateNs) : "") + "}");
  }

  private static void awaitStart() {
    System.out.println("{}");
    INPUT.next();
  }

  private Properties settingsWith(String name, Object value) {
    var settings = new Properties();
    if (!propertiesFile.equals("-")) {
      try (var file = new FileInputStream(propertiesFile)) {
        settings.load(file);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    settings.put("bootstrap.servers", bootstrap);
    settings.put(name, value);
    return settings;
  }

  private void produce() throws InterruptedException {
    Properties settings = settingsWith("linger.ms", lingerMs);
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int index = 0; index < partitions; index++) {
        producer.send(new ProducerRecord<>(topic, index, null, new byte[MARKER_BYTES]), (_, failure) -> Load.exitOn(failure));
      }
      producer.flush();
      startConsumers();
      Load.await(markers, "the first record of each partition");
      byte[] value = new byte[size];
      new Random(1).nextBytes(value);
      awaitStart();
      long startNs = System.nanoTime();
      for (int number = 0; number < records; number++) {
        send(producer, number, value, rate > 0 ? startNs + number * 1000L / rate * 1_000_000 : startNs);
      }
    }
  }

  private void send(KafkaProducer<byte[], byte[]> producer, int number, byte[] value, long dueNs) {
    while ((lateNs[number] = System.nanoTime() - dueNs) < 0) {
      LockSupport.parkNanos(-lateNs[number]);
    }
    byte[] key = keys > 0 ? Long.toString(number * KEY_STEP % keys).getBytes(StandardCharsets.UTF_8) : null;
    producer.send(new ProducerRecord<>(topic, key, value), (_, failure) -> {
      Load.exitOn(failure);
      ackNs[number] = System.nanoTime() - dueNs;
    });
  }

  private void startConsumers() {
    for (int i = 0; i < consumers; i++) {
      Load.start(this::consume);
    }
  }

  private void consume() {
    Properties settings = settingsWith("allow.auto.create.topics", false);
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      List<TopicPartition> all = IntStream.range(0, partitions).mapToObj(index -> new TopicPartition(topic, index)).toList();
      consumer.assign(all);
      all.forEach(partition -> consumer.seek(partition, 0));
      for (int read = 0; read < records; ) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
          if (record.value().length == size) {
            read++;
          } else if (record.value().length == MARKER_BYTES) {
            markers.countDown();
          }
        }
      }
    }
    reading.countDown();
  }

  private String percentiles(String name, long[] nanos) {
    Arrays.sort(nanos);
    return String.format(Locale.ROOT, ",\"%1$s_p50_us\":%2$d,\"%1$s_p99_us\":%3$d,\"%1$s_max_us\":%4$d",
        name, nanos[records / 2] / 1000, nanos[(int) (records * 99L / 100)] / 1000, nanos[records - 1] / 1000);
  }
}
