package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.console.Visitor;
import io.milena.http.Responses;
import io.milena.node.Await;
import java.nio.file.Path;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Operates the console's SQL page in Chromium, with a real server. */
@Tag("sql")
@Timeout(300)
@Isolated
@ExtendWith(ServerLogCheck.class)
class SqlConsoleIT {

  @TempDir static Path directory;
  private static SqlServerProcess server;
  private static Visitor visitor;

  @BeforeAll
  static void start() throws Exception {
    server = SqlServerProcess.shared();
    // The buttons of other queries would have the same labels. No other test runs meanwhile.
    server.client().execute("TERMINATE ALL");
    visitor = new Visitor(directory, server.nodeUrl());
  }

  @AfterAll
  static void stop() throws Exception {
    visitor.close();
  }

  @AfterEach
  void leavePage() throws Exception {
    visitor.open("/topics", "Topics");
    visitor.takeErrors();
  }

  private static String newName(String prefix) {
    return prefix + "_" + UUID.randomUUID().toString().substring(0, 4);
  }

  private static void run(String script) throws Exception {
    visitor.type("Statements", script);
    visitor.press("Run");
  }

  @Test
  void updatesRowsInPlaceAndControlsPersistentQuery() throws Exception {
    String sales = newName("sales");
    visitor.open("/sql", "Persistent queries");
    run(
        """
        DEFINE sales = '%s'; -- A comment; it is not a statement.
        CREATE STREAM ${sales} (customer STRING KEY, amount DECIMAL(9, 2))
          WITH (KAFKA_TOPIC = '${sales}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        CREATE TABLE ${sales}_totals AS SELECT customer, COUNT(*) AS orders, SUM(amount) AS total FROM ${sales} GROUP BY customer;
        INSERT INTO ${sales} VALUES ('ana', 12.50), ('bo; cy', 4.00), ('dee', 99.90);
        DESCRIBE ${sales}\
        """
            .formatted(sales));
    visitor.sees("Finished", "Done.", "AMOUNT DECIMAL(9, 2)", "Running");

    run("SELECT *\nFROM ${sales}_totals\nEMIT CHANGES;");
    visitor.sees("ana 1 12.50 bo; cy 1 4.00 dee 1 99.90");
    server.produce(sales, "ana", "{\"amount\": 7.5}");
    visitor.sees("ana 2 20.00 bo; cy 1 4.00 dee 1 99.90", "3 rows after 4 changes");
    visitor.inspect("sql");
    server.produce((sales + "_totals").toUpperCase(Locale.ROOT), "dee", null);
    visitor.sees("2 rows after 5 changes");
    visitor.press("Stop");
    visitor.sees("Stopped", "ana 2 20.00");

    visitor.openDialog("Pause");
    visitor.press("Pause");
    visitor.sees("Paused");
    visitor.openDialog("Terminate");
    visitor.press("Terminate");
    visitor.sees("No persistent queries yet");
  }

  @Test
  void showsHostileValuesAsTextAndNumbersExactly() throws Exception {
    String topic = newName("hostile");
    String markup = "<img src=x onerror=\"window.hacked=1\">";
    server.produce(
        topic,
        null,
        Responses.object()
            .put(markup, "</td><script>window.hacked=1</script>")
            .put("bidi", "a\u202eb\u0000\"}},\n]")
            .put("big", Long.MAX_VALUE)
            .put("long", "x".repeat(100_000))
            .putNull("nothing")
            .toString());
    visitor.open("/sql", "Persistent queries");

    run("SELECT * FROM " + topic);

    visitor.sees(
        markup, "</td><script>", "aU+202EbU+0000\"}}, ]", "9223372036854775807", "x…", "NULL");
    visitor.inspect("sql-hostile");
    assertThat(visitor.evaluate("'hacked' in window").asBoolean()).isFalse();
  }

  @Test
  void selectsPositionOfError() throws Exception {
    visitor.open("/sql", "Persistent queries");

    run("SET 'auto.offset.reset' = 'latest';\n\n  SHOW PROPERTIES; SELECT *\n FROM <b>missing");

    visitor.sees("Failed", "auto.offset.reset latest", "line 4:7");
    Await.until(
        () ->
            visitor
                .evaluate(
                    "(it => it.value?.slice(it.selectionStart, it.selectionEnd +"
                        + " 2))(document.activeElement)")
                .asText()
                .equals("<b>"),
        "the editor selects the token");
    assertThat(visitor.takeErrors()).singleElement().asString().contains("400");
    visitor.inspect("sql-error");
  }

  @Test
  void limitsRows() throws Exception {
    String topic = newName("many");
    try (KafkaProducer<String, String> producer = server.producer()) {
      IntStream.rangeClosed(1, 2000)
          .forEach(n -> producer.send(new ProducerRecord<>(topic, 0, null, "{\"n\":" + n + "}")));
    }
    visitor.open("/sql", "Persistent queries");

    run("SELECT n FROM " + topic);
    visitor.sees("Finished", "499 500 Only the first 500 rows are shown");

    run("SELECT n FROM " + topic + " EMIT CHANGES");
    visitor.sees("n 1501 1502", "Only the newest 500 rows are shown, after 2,000 were received");
  }

  @Test
  void linkRunsNothingAndMissingServerIsExplained() throws Exception {
    visitor.open(
        "/sql?service=absent&sql=DROP+STREAM+x",
        "No SQL server is running",
        "sql start --daemon -o ksql.service.id=absent");

    assertThat(visitor.evaluate("document.querySelector('textarea').value").asText())
        .isEqualTo("DROP STREAM x");
    assertThat(visitor.text()).doesNotContain("Running", "Failed");
  }
}
