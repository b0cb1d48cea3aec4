import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.QueryableStoreTypes;
import org.apache.kafka.streams.state.Stores;

/**
 * The loads of sql.py. The arguments are the bootstrap servers, a topic of orders, and one of these commands:
 *
 * <ul>
 *   <li>{@code fill RECORDS} produces orders without keys, as JSON of about 100 bytes.
 *   <li>{@code trickle RECORDS PER_SECOND} produces them at a fixed rate.
 *   <li>{@code filter RECORDS PER_SECOND RESULT_TOPIC PASSES} does the same in each pass, and reports the latency of the half of them that
 *       a query copies to the result topic.
 *   <li>{@code streams RECORDS PASSES} reports, and then aggregates the topic with a new Kafka Streams application in each pass.
 * </ul>
 */
public final class SqlLoad {

  private static final int CUSTOMERS = 1_000;
  private static final int PRODUCTS = 50;
  private static final int AMOUNTS = 100;
  private static final String STORE = "totals";
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The JSON of a record. */
  public record Order(long id, String customer, String product, long amount, long created) {}

  private record Total(long count, long amount) {}

  private final String bootstrapServers;
  private final String topic;
  private final int records;

  private SqlLoad(String bootstrapServers, String topic, int records) {
    this.bootstrapServers = bootstrapServers;
    this.topic = topic;
    this.records = records;
  }

  public static void main(String[] arguments) {
    SqlLoad load = new SqlLoad(arguments[0], arguments[1], Integer.parseInt(arguments[3]));
    Load.start(() -> {
      switch (arguments[2]) {
        case "fill" -> load.fill();
        case "trickle" -> load.trickle(Integer.parseInt(arguments[4]));
        case "filter" -> load.filter(Integer.parseInt(arguments[4]), arguments[5], Integer.parseInt(arguments[6]));
        case "streams" -> load.streams(Integer.parseInt(arguments[4]));
        default -> throw new IllegalArgumentException("unknown command " + arguments[2]);
      }
    });
  }

  private void fill() {
    try (var producer = producer(100)) {
      int partitions = producer.partitionsFor(topic).size();
      for (int id = 0; id < records; id++) {
        send(producer, id % partitions, id, System.currentTimeMillis());
      }
    }
  }

  private void trickle(int perSecond) {
    try (var producer = producer(0)) {
      sendPaced(producer, perSecond);
    }
  }

  /** The field "created" of each order is the time when it was due, so a stall of the producer counts as latency. */
  private void sendPaced(KafkaProducer<String, String> producer, int perSecond) {
    int partitions = producer.partitionsFor(topic).size();
    long startNs = System.nanoTime();
    for (int id = 0; id < records; id++) {
      long dueNs = startNs + TimeUnit.SECONDS.toNanos(id) / perSecond;
      while (System.nanoTime() - dueNs < 0) {
        LockSupport.parkNanos(dueNs - System.nanoTime());
      }
      send(producer, id % partitions, id, dueNs);
    }
  }

  private void send(KafkaProducer<String, String> producer, int partition, int id, long created) {
    String order = "{\"id\":" + id + ",\"customer\":\"customer-" + id % CUSTOMERS + "\",\"product\":\"product-" + id % PRODUCTS
        + "\",\"amount\":" + id * 7L % AMOUNTS + ",\"created\":" + created + "}";
    producer.send(new ProducerRecord<>(topic, partition, null, order), (_, failure) -> Load.exitOn(failure));
  }

  private void filter(int perSecond, String resultTopic, int passes) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrapServers, "auto.offset.reset", "earliest", "isolation.level", "read_committed");
    try (var producer = producer(0); var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(consumer.partitionsFor(resultTopic).stream().map(each -> new TopicPartition(resultTopic, each.partition())).toList());
      for (int pass = 0; pass < passes; pass++) {
        Thread sender = Load.start(() -> sendPaced(producer, perSecond));
        List<Long> latenciesNs = receive(consumer, records / 2);
        sender.join();
        latenciesNs.sort(null);
        Load.report("{\"records\":%d,\"p50_ms\":%.2f,\"p99_ms\":%.2f}", latenciesNs.size(),
            latenciesNs.get(latenciesNs.size() / 2) / 1e6, latenciesNs.get(latenciesNs.size() * 99 / 100) / 1e6);
      }
    }
  }

  private static List<Long> receive(KafkaConsumer<byte[], byte[]> consumer, int count) throws IOException {
    List<Long> latenciesNs = new ArrayList<>();
    while (latenciesNs.size() < count) {
      var results = consumer.poll(Duration.ofMinutes(1));
      long receivedNs = System.nanoTime();
      if (results.isEmpty()) {
        throw new IllegalStateException("only " + latenciesNs.size() + " of " + count + " results have arrived");
      }
      for (var result : results) {
        latenciesNs.add(receivedNs - JSON.readTree(result.value()).get("CREATED").longValue());
      }
    }
    return latenciesNs;
  }

  private void streams(int passes) throws Exception {
    Load.report("{}");
    for (int pass = 0; pass < passes; pass++) {
      List<Total> totals = aggregate("totals-" + pass);
      Load.report("{\"groups\":%d,\"records\":%d,\"amount\":%d}", totals.size(),
          totals.stream().mapToLong(Total::count).sum(), totals.stream().mapToLong(Total::amount).sum());
    }
  }

  private List<Total> aggregate(String applicationId) throws Exception {
    CountDownLatch remaining = new CountDownLatch(records);
    Path state = Files.createTempDirectory("milena-bench-streams");
    var settings = Map.of("bootstrap.servers", bootstrapServers, "application.id", applicationId, "state.dir", state.toString());
    List<Total> totals = new ArrayList<>();
    try (KafkaStreams streams = new KafkaStreams(topology(remaining), Utils.mkProperties(settings))) {
      streams.setUncaughtExceptionHandler(failure -> {
        Load.exitOn(failure);
        throw new AssertionError(failure);
      });
      streams.start();
      Load.await(remaining, "the aggregation");
      // The last record is counted just before its total is stored.
      while (totals.stream().mapToLong(Total::count).sum() < records) {
        totals.clear();
        try (var all = streams.store(StoreQueryParameters.fromNameAndType(STORE, QueryableStoreTypes.<String, Total>keyValueStore())).all()) {
          all.forEachRemaining(entry -> totals.add(entry.value));
        }
      }
    } finally {
      Utils.delete(state.toFile());
    }
    return totals;
  }

  /** This is the cheapest ordinary topology: it repartitions only the amounts, and its store is in memory and has no changelog. */
  private Topology topology(CountDownLatch remaining) {
    ObjectReader orders = JSON.readerFor(Order.class);
    Serde<Total> totals = Serdes.serdeFrom(
        (_, total) -> ByteBuffer.allocate(2 * Long.BYTES).putLong(total.count()).putLong(total.amount()).array(),
        (_, bytes) -> new Total(ByteBuffer.wrap(bytes).getLong(0), ByteBuffer.wrap(bytes).getLong(Long.BYTES)));
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(topic, Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
        .map((_, json) -> {
          try {
            Order order = orders.readValue(json);
            return KeyValue.pair(order.customer(), order.amount());
          } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
          }
        })
        .groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
        .aggregate(
            () -> new Total(0, 0),
            (_, amount, total) -> {
              remaining.countDown();
              return new Total(total.count() + 1, total.amount() + amount);
            },
            Materialized.<String, Total>as(Stores.inMemoryKeyValueStore(STORE))
                .withKeySerde(Serdes.String()).withValueSerde(totals).withLoggingDisabled());
    return builder.build();
  }

  private KafkaProducer<String, String> producer(int lingerMs) {
    return new KafkaProducer<>(Map.of("bootstrap.servers", bootstrapServers, "linger.ms", lingerMs), new StringSerializer(), new StringSerializer());
  }
}
