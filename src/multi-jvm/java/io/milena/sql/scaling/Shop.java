package io.milena.sql.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.Postgres;
import io.milena.node.Await;
import io.milena.sql.SqlServerProcess;
import io.milena.sql.client.SqlClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The queries of the user ana, a continuous load for them, and the check of every record that they
 * have written against PostgreSQL's result for the same input.
 */
final class Shop implements AutoCloseable {

  private static final int PARTITIONS = 4;
  private static final int CUSTOMERS = 23;
  private static final long START_MS = (System.currentTimeMillis() / 1000 - 3600) * 1000;
  private static final long STEP_MS = 100;
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  private static final String SOURCES =
      """
      CREATE STREAM ana_orders (k STRING KEY, id INT, amount INT) WITH (KAFKA_TOPIC = 'ana_orders', VALUE_FORMAT = 'JSON', PARTITIONS = 4);
      CREATE TABLE ana_customers (k STRING PRIMARY KEY, points INT) WITH (KAFKA_TOPIC = 'ana_customers', VALUE_FORMAT = 'JSON', PARTITIONS = 4)\
      """;

  /** A query, and the SQL for all values that it writes, by their key and in their order. */
  enum Result {
    TOTALS(
        "TABLE",
        "SELECT k, LATEST_BY_OFFSET(id) AS id, SUM(amount) AS total FROM ana_orders GROUP BY k",
        "SELECT k, id, SUM(amount) OVER (PARTITION BY k ORDER BY id) FROM orders"),
    TIERS(
        "TABLE",
        "SELECT k, points, points * 2 AS tier FROM ana_customers",
        "SELECT k, id, id * 2 FROM customers"),
    ENRICHED(
        "STREAM",
        "SELECT o.k AS k, id, tier FROM ana_orders o JOIN ana_tiers t ON o.k = t.k",
        "SELECT k, id, (SELECT MAX(c.id) * 2 FROM customers c WHERE c.k = o.k AND c.id < o.id) FROM"
            + " orders o"),
    SECONDS(
        "TABLE",
        "SELECT k, MAX(id) AS id, SUM(amount) AS total FROM ana_orders WINDOW TUMBLING (SIZE 5"
            + " SECONDS, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL",
        "SELECT k, MAX(id), SUM(amount) FROM orders GROUP BY k, id / 50 HAVING MAX(id) / 50 <"
            + " (SELECT MAX(id) / 50 FROM orders)"),
    /** The test rebuilds this table from another query, so only its final rows are compared. */
    LARGE(
        "TABLE",
        "SELECT k, MAX(id) AS id, COUNT(*) AS n FROM ana_orders WHERE amount > 20 AND k <> 'c1'"
            + " GROUP BY k",
        "SELECT k, MAX(id), COUNT(*) FROM orders WHERE amount > 20 AND k <> 'c1' GROUP BY k");

    private final String kind;
    private final String query;
    private final String expected;

    Result(String kind, String query, String expected) {
      this.kind = kind;
      this.query = query;
      this.expected = expected;
    }

    String sink() {
      return "ANA_" + name();
    }

    String topic() {
      return sink().toLowerCase(Locale.ROOT);
    }

    String definition() {
      return "%s %s WITH (KAFKA_TOPIC = '%s') AS %s".formatted(kind, sink(), topic(), query);
    }
  }

  private final SqlServerProcess clients;
  private final KafkaProducer<String, String> producer;
  private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
  private final Future<?> sending;
  private final Random random = new Random(1);
  private final StringBuilder orders = new StringBuilder();
  private final StringBuilder customers = new StringBuilder();

  /**
   * The ID of the next record, from which its timestamp follows. Windows begin at multiples of 50.
   */
  private final AtomicInteger next = new AtomicInteger();

  /** Creates the sources, and starts the load. */
  Shop(SqlServerProcess server, SqlClient ana) throws Exception {
    clients = server;
    ana.execute(SOURCES);
    producer = server.producer();
    for (int customer = 0; customer < CUSTOMERS; customer++) {
      send("c" + customer, true);
    }
    sending =
        load.scheduleWithFixedDelay(
            () -> send("c" + random.nextInt(CUSTOMERS), random.nextInt(40) == 0),
            0,
            50,
            TimeUnit.MILLISECONDS);
  }

  private static long timeMs(int id) {
    return START_MS / 5000 * 5000 + id * STEP_MS;
  }

  private void send(String key, boolean isCustomer) {
    int id = next.getAndIncrement();
    int amount = random.nextInt(100);
    (isCustomer ? customers : orders).append("%s,%d,%d\n".formatted(key, id, amount));
    String value =
        isCustomer
            ? "{\"points\":%d}".formatted(id)
            : "{\"id\":%d,\"amount\":%d}".formatted(id, amount);
    try {
      producer
          .send(
              new ProducerRecord<>(
                  isCustomer ? "ana_customers" : "ana_orders", null, timeMs(id), key, value))
          .get();
    } catch (InterruptedException | ExecutionException failure) {
      throw new IllegalStateException(failure);
    }
  }

  /** Returns each committed record as its key and values. Those of a key are in their order. */
  private List<String> written(String topic) {
    return IntStream.range(0, PARTITIONS)
        .mapToObj(partition -> clients.consume(new TopicPartition(topic, partition)))
        .flatMap(List::stream)
        .map(record ->
            record.key().replaceFirst("(?s).*?(c\\d+).*", "$1")
                + Objects.requireNonNullElse(record.value(), "|")
                    .replaceAll("[{,]\"\\w+\":", "|")
                    .replace("}", ""))
        .sorted(Comparator.comparing(row -> row.substring(0, row.indexOf('|'))))
        .toList();
  }

  private List<String> finalRows(String topic) {
    Map<String, String> rows = new TreeMap<>();
    written(topic)
        .forEach(
            row -> rows.compute(row.split("\\|")[0], (_, _) -> row.endsWith("|") ? null : row));
    return List.copyOf(rows.values());
  }

  /** Waits until queries have committed the results of orders that are sent after this call. */
  void awaitProgress(Result... results) {
    int id = next.get();
    for (Result result : results) {
      Await.await(result + " has progressed")
          .atMost(TIMEOUT)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofSeconds(2))
          .until(() ->
              clients.consume(result.topic()).stream()
                  .anyMatch(record -> record.timestamp() > timeMs(id)));
    }
  }

  /** Stops the load, and compares all that the queries have written with PostgreSQL's results. */
  void verify(Path directory, Result... results) throws Exception {
    assertThat(sending.cancel(false)).as("the load was running").isTrue();
    load.close();
    try (Postgres postgres = new Postgres()) {
      for (Map.Entry<String, StringBuilder> table :
          Map.of("orders", orders, "customers", customers).entrySet()) {
        Path file = Files.writeString(directory.resolve(table.getKey() + ".csv"), table.getValue());
        postgres.sql(
            "CREATE TABLE %s (k TEXT COLLATE \"C\", id INT, amount INT)".formatted(table.getKey()));
        postgres.sql("\\copy %s FROM '%s' CSV".formatted(table.getKey(), file));
      }
      for (Result result : results) {
        List<String> expected = postgres.sql(result.expected + " ORDER BY 1, 2").lines().toList();
        assertThat(expected).isNotEmpty();
        if (result == Result.LARGE) {
          Await.await("the final rows")
              .atMost(TIMEOUT)
              .pollInterval(Duration.ofSeconds(1))
              .untilAsserted(() -> assertThat(finalRows(result.topic())).isEqualTo(expected));
        } else {
          Await.await(result + " is complete")
              .atMost(TIMEOUT)
              .pollInterval(Duration.ofSeconds(1))
              .until(() -> written(result.topic()).size() >= expected.size());
          // The windows of a customer have different keys, and therefore no order.
          Comparator<String> order =
              result == Result.SECONDS ? Comparator.naturalOrder() : (_, _) -> 0;
          assertThat(written(result.topic()).stream().sorted(order))
              .as(result.name())
              .containsExactlyElementsOf(expected.stream().sorted(order).toList());
        }
      }
    }
  }

  @Override
  public void close() {
    load.shutdownNow();
    producer.close(Duration.ZERO);
  }
}
