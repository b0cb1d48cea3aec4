package io.milena.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.connect.pipeline.KnownConnector;
import io.milena.node.Await;
import io.milena.sql.SqlServerProcess;
import io.milena.testing.process.FreePorts;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs the examples against real PostgreSQL, MariaDB and OpenSearch servers, and changes only their
 * addresses and names. After random changes and faults, each sink must equal the same query in its
 * source database. {@code -Dmilena.copy.rounds} repeats all events in a new order.
 *
 * <pre>
 * PostgreSQL ─▶ orders, customers ─┬─▶ SQL ─▶ PostgreSQL (revenue)
 *                                  └─▶ PostgreSQL (orders), OpenSearch (orders)
 * MariaDB ─▶ products ─▶ OpenSearch (products)
 * </pre>
 */
@Tag("connect")
@Isolated
class RandomChangesIT {

  private static final Path EXAMPLE = Path.of("examples/database-to-database");
  private static final String PLUGINS = "target/test-plugins-capture";
  private static final int ROUNDS = Integer.getInteger("milena.copy.rounds", 1);
  private static final ObjectMapper JSON =
      new ObjectMapper().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);

  private static final String REVENUE =
      "SELECT country, COUNT(*), SUM(total) FROM orders o JOIN customers c ON customer_id = c.id"
          + " WHERE status = 'paid' GROUP BY country";

  /** All columns, whose numbers are compared by value. */
  private static final String ORDERS = "SELECT to_jsonb(o) FROM orders o";

  private enum Event {
    ADD_OR_WIDEN_COLUMN,
    WIDEN_COLUMNS,
    TRUNCATE,
    REWRITE_AND_REPLACE_TABLES,
    KILL_WORKER,
    KILL_SQL_SERVER,
    KILL_NODE
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private int port;
  private Scripts scripts;
  private Chain chain;
  private SqlServerProcess server;
  private String worker;

  @BeforeEach
  @Timeout(900)
  void start() throws Exception {
    Chain.assumeMariaDb();
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "install the package postgresql");
    port = FreePorts.next();
    chain = new Chain(directory);
    Map<String, String> environment = new HashMap<>(chain.scripts.environment());
    environment.putAll(Map.of("POSTGRES_PORT", "" + port, "DATABASE_PASSWORD", "sesame42"));
    scripts = new Scripts(environment);
    scripts.run(0, EXAMPLE + "/postgres start");
    // No row may depend on the cluster's retention.
    Stream.of(
            "milena.http=127.0.0.1:0",
            "log.retention.ms=5000",
            "log.roll.ms=2000",
            "log.retention.check.interval.ms=1000")
        .forEach(chain.node::setting);
    chain.start();
    scripts.run(0, "bin/milena connect install debezium-postgres --plugins " + PLUGINS);
    writePipelines();
    chain.grant(chain.pipelines);
    startWorker();
    server = new SqlServerProcess(directory.resolve("sql"), chain.node.bootstrap());
    startSqlServer();
  }

  @AfterEach
  void stop() throws Exception {
    try (Chain _ = chain;
        SqlServerProcess _ = server) {
      if (scripts != null) {
        scripts.run(0, EXAMPLE + "/postgres stop");
      }
    }
  }

  @Test
  @Seeded
  @Timeout(7200)
  void everySinkEqualsItsSource() throws Exception {
    long seed = Seeds.single();
    for (String pipeline : List.of("shop", "search", "orders", "orders-copy", "orders-search")) {
      apply(pipeline);
    }
    await("the tables are captured", () -> assertThat(oneShotTotal()).contains("60.00"));
    sql("--file", EXAMPLE + "/revenue.sql");
    apply("warehouse");
    psql("shop", "UPDATE orders SET total = 11 WHERE id = 1; DELETE FROM orders WHERE id = 2");
    awaitCopies("the steps of the guide");
    assertThat(psql("warehouse", "SELECT * FROM revenue")).containsExactly("Portugal|2|41.00");

    ShopChanges changes = new ShopChanges(seed);
    Random random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      List<Event> events = new ArrayList<>(List.of(Event.values()));
      Collections.shuffle(events, random);
      for (Event event : events) {
        change(changes);
        perform(event, changes, round);
        change(changes);
        awaitCopies("%s in round %d of seed %d".formatted(event, round, seed));
      }
    }

    // A new server reads the topics from their start.
    server.kill();
    startSqlServer();
    assertThat(oneShotTotal())
        .contains(psql("shop", "SELECT COUNT(*), SUM(total) FROM orders").getFirst().split("\\|"));
    chain.milena(0, "connect verify orders");
    assertThat(server.query("REVENUE").path("skippedRecords").asLong()).isZero();
    assertSearchesAreExact();
  }

  private void change(ShopChanges changes) throws Exception {
    psql("shop", changes.orderChanges(80));
    chain.sql(changes.productChanges(30));
  }

  private void perform(Event event, ShopChanges changes, int round) throws Exception {
    switch (event) {
      case ADD_OR_WIDEN_COLUMN, WIDEN_COLUMNS -> {
        // Later rounds would exceed the digits that the generator has.
        if (round < 2) {
          psql("shop", changes.extendOrders());
          if (event == Event.WIDEN_COLUMNS) {
            chain.sql(changes.widenProducts());
          }
        }
      }
      case TRUNCATE -> {
        psql("shop", "TRUNCATE orders");
        chain.sql("TRUNCATE products");
      }
      case REWRITE_AND_REPLACE_TABLES -> {
        psql("shop", "ALTER TABLE orders ALTER rate TYPE numeric USING -rate");
        chain.sql(
            "CREATE TABLE cheap LIKE products; INSERT INTO cheap SELECT * FROM products WHERE price"
                + " < 5000; RENAME TABLE products TO former, cheap TO products; DROP TABLE former");
      }
      case KILL_WORKER -> {
        chain.killWorker(worker);
        change(changes);
        startWorker();
      }
      case KILL_SQL_SERVER -> {
        server.kill();
        change(changes);
        startSqlServer();
      }
      case KILL_NODE -> {
        chain.node.kill();
        change(changes);
        chain.node.start();
      }
    }
  }

  private void awaitCopies(String after) throws Exception {
    List<String> revenue = psql("shop", REVENUE);
    List<JsonNode> orders = rows(psql("shop", ORDERS));
    List<String> rates = exact(psql("shop", "SELECT id, total, rate FROM orders"), "\\|");
    List<String> prices =
        exact(
            chain.sql("SELECT CAST(HEX(id) AS UUID), price FROM products").lines().skip(1).toList(),
            "\t");
    await(
        "the sinks equal their sources after " + after,
        () -> {
          assertThat(psql("warehouse", "SELECT to_regclass('revenue'), to_regclass('orders')"))
              .containsExactly("revenue|orders");
          assertThat(psql("warehouse", "SELECT * FROM revenue"))
              .containsExactlyInAnyOrderElementsOf(revenue);
          assertThat(rows(psql("warehouse", ORDERS))).containsExactlyInAnyOrderElementsOf(orders);
          assertThat(documents("orders", "total", "rate"))
              .containsExactlyInAnyOrderElementsOf(rates);
          assertThat(documents("products", "price")).containsExactlyInAnyOrderElementsOf(prices);
        });
  }

  /** Neighboring numbers would be equal as a {@code float}, and the rates even as a double. */
  private void assertSearchesAreExact() throws Exception {
    psql(
        "shop",
        "INSERT INTO orders (id, customer_id, total, rate) VALUES (101, 1, 123456789.01,"
            + " 98765432109876543.21), (102, 1, 123456789.02, 98765432109876543.22)");
    awaitCopies("the insert of neighboring numbers");
    for (String query : List.of("total:123456789.01", "rate.exact:98765432109876543.21")) {
      assertThat(chain.search("GET", "/orders/_search?q=" + query, "").findValuesAsText("_id"))
          .as(query)
          .containsExactly("101");
    }
  }

  private List<String> documents(String index, String... fields) throws Exception {
    chain.search("POST", "/_refresh", "");
    String url = "127.0.0.1:%d/%s/_search?size=10000".formatted(chain.searchPort, index);
    List<String> rows = new ArrayList<>();
    for (JsonNode hit : JSON.readTree(chain.http("GET", url, "").body()).at("/hits/hits")) {
      StringBuilder row = new StringBuilder(hit.path("_id").asText());
      Stream.of(fields)
          .forEach(field -> row.append('\t').append(hit.path("_source").path(field).asText("")));
      rows.add(row.toString());
    }
    return exact(rows, "\t");
  }

  /** Writes the numbers after each row's key in one notation, without changing their values. */
  private static List<String> exact(List<String> rows, String separator) {
    return rows.stream()
        .map(row -> {
          String[] columns = row.split(separator, -1);
          for (int i = 1; i < columns.length; i++) {
            columns[i] =
                columns[i].isEmpty()
                    ? ""
                    : new BigDecimal(columns[i]).stripTrailingZeros().toString();
          }
          return String.join(" ", columns);
        })
        .toList();
  }

  private static List<JsonNode> rows(List<String> lines) throws Exception {
    List<JsonNode> rows = new ArrayList<>();
    for (String line : lines) {
      rows.add(JSON.readTree(line));
    }
    return rows;
  }

  private void await(String what, ThrowingRunnable assertion) {
    try {
      Await.await(what)
          .atMost(Duration.ofMinutes(3))
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(assertion);
    } catch (RuntimeException timeout) {
      throw new AssertionError(chain.milena(0, "connect status"), timeout);
    }
  }

  private void writePipelines() throws Exception {
    Path files = EXAMPLE.resolve("pipelines");
    // The other example also names its source "shop", and its prefix must differ.
    write("orders", Files.readString(files.resolve("shop.properties")));
    write("shop", chain.text("shop").replace("prefix = db", "prefix = maria"));
    write("search", chain.text("search").replace("db.shop", "maria.shop"));
    write("warehouse", Files.readString(files.resolve("warehouse.properties")));
    write("orders-copy", bundled("jdbc").replace("= writer", "= debezium"));
    write("orders-search", bundled("search"));
  }

  private static String bundled(String connector) {
    return KnownConnector.named(connector)
        .orElseThrow()
        .example()
        .replace("db.shop.products", "db.public.orders")
        .replace("= products", "= orders");
  }

  private void write(String pipeline, String text) throws Exception {
    Files.writeString(
        chain.pipelines.resolve(pipeline + ".properties"),
        text.replaceAll("(:|= )543[29]\\b", "$1" + port)
            .replace(":9200", ":" + chain.searchPort)
            .replaceAll("(DATABASE|WAREHOUSE)_PASSWORD", "SHOP_PASSWORD"));
  }

  private void apply(String pipeline) {
    chain.milena(0, "connect apply " + chain.pipelines.resolve(pipeline + ".properties"));
  }

  private void startWorker() throws Exception {
    worker = chain.startWorker("first", "-o", "plugin.path=target/test-plugins," + PLUGINS);
  }

  private void startSqlServer() throws Exception {
    server.start("--command-config", credentials());
  }

  private String oneShotTotal() throws Exception {
    return sql("-e", "SELECT COUNT(*), SUM(total) FROM `db.public.orders`");
  }

  private String sql(String option, String value) throws Exception {
    return server.command(0, "sql --command-config", credentials(), option, value);
  }

  private String credentials() {
    return chain.node.data().resolve("client.properties").toString();
  }

  private List<String> psql(String database, String statements) throws Exception {
    return scripts.run(0, EXAMPLE + "/postgres " + database, statements, "-At").lines().toList();
  }
}
