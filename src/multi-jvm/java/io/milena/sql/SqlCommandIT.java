package io.milena.sql;

import static io.milena.sql.PseudoTerminal.CTRL_C;
import static io.milena.sql.PseudoTerminal.CTRL_D;
import static io.milena.sql.PseudoTerminal.CTRL_P;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the first steps of the guide, from the download of Flink to a crash of the server. The
 * tests share one server, which the first one starts.
 */
@Tag("extended")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@ExtendWith(ServerLogCheck.class)
class SqlCommandIT {

  @TempDir static Path directory;

  private static NodeProcess node;
  private static SqlServerProcess server;

  @BeforeAll
  static void startNode() throws Exception {
    node = NodeProcesses.start(directory.resolve("node"));
    server = new SqlServerProcess(directory.resolve("sql"), node.bootstrap());
    server.produce(
        "orders",
        null,
        "{\"customer\":\"ana\",\"amount\":3}",
        null,
        "{\"customer\":\"bo\",\"amount\":4}");
  }

  @AfterAll
  static void stop() throws Exception {
    server.close();
    node.close();
  }

  @Test
  @Order(1)
  void twoShellsQueryTopicWithoutAnySetup() throws Exception {
    // The settings of a start that fails must not be used for the next one.
    server.expectErrors("'unknown' is not a setting");
    assertThat(server.command(2, "sql start --daemon -o unknown=1")).contains("'unknown' is not a");
    FutureTask<String> other = new FutureTask<>(() -> server.command(0, "sql", "SHOW TOPICS"));
    Thread.startVirtualThread(other);

    String output =
        server.command(
            0,
            "sql --output json --execute",
            """
            SELECT SUM(amount) AS total FROM orders;
            CREATE TABLE totals WITH (VALUE_FORMAT = 'PROTOBUF') AS SELECT customer, SUM(amount) AS total FROM orders GROUP BY customer;
            SELECT * FROM totals WHERE customer = 'ana'\
            """);

    assertThat(output).contains("{\"TOTAL\":7}", "{\"customer\":\"ana\",\"TOTAL\":3}");
    assertThat(other.get()).contains("orders");
    assertThat(output + other.get()).contains("starting the SQL server");
  }

  @Test
  @Order(2)
  void scriptStopsAtItsFirstError() throws Exception {
    Path script =
        Files.writeString(
            directory.resolve("script.sql"),
            "SHOW TABLES;\nSELECT * FROM missing;\nCREATE TYPE unreached AS INT;");

    assertThat(server.command(1, "sql --file " + script))
        .contains("TOTALS", "line 2:")
        .doesNotContainIgnoringCase("unreached");
  }

  @Test
  @Order(3)
  @EnabledOnOs(OS.LINUX)
  void promptCompletesNamesAndStopsQueryAtCtrlC() throws Exception {
    try (PseudoTerminal shell = prompt()) {
      shell.expect("sql> ");
      shell.type("SELECT amount + 1000\r").expect("-> ");
      shell.type("FROM orders\rEMIT CHAN\t").expect("GES");
      shell.type(";\r").expect("1004");
      shell.type(CTRL_C).expect("sql> ");
      shell.type("SELECT cust\t").expect("omer");
      shell.type(CTRL_C).expect("sql> ");
      shell.type("SELECT * FROM missing;\r").expect("line 1:").expect("sql> ");
      shell.type("SELECT total * 111 FROM totals;\r").expect("444").expect("sql> ");
      assertThat(shell.type(CTRL_D).exitCode()).isZero();
    }
  }

  @Test
  @Order(4)
  @EnabledOnOs(OS.LINUX)
  void queriesAndPromptContinueAfterServerIsKilled() throws Exception {
    try (PseudoTerminal shell = prompt()) {
      shell.expect("sql> ");
      shell.type("DEFINE who = 'ana';\r").expect("\n").expect("sql> ");
      ProcessHandle killed = server.process().orElseThrow();

      killed.destroyForcibly();
      Await.until(
          () -> server.process().filter(process -> !process.equals(killed)).isPresent(),
          "the supervisor has restarted the server");
      server.produce("orders", null, "{\"customer\":\"ana\",\"amount\":2}");

      shell.type("SELECT total * 111 FROM totals WHERE customer = '${who}' EMIT CHANGES;\r");
      shell.expect("555").type(CTRL_C).expect("sql> ");
      // This statement is in the history of the previous shell.
      shell.type(CTRL_P.repeat(3)).type("\r").expect("444").expect("sql> ");
      assertThat(shell.type("exit\r").exitCode()).isZero();
    }
  }

  @Test
  @Order(5)
  void stopEndsServerAndSupervisor() throws Exception {
    assertThat(server.command(0, "sql status")).contains("is running at", "CTAS_TOTALS");

    assertThat(server.command(0, "sql stop")).contains("stopped");

    assertThat(server.supervisor().or(server::process)).isEmpty();
    assertThat(server.command(3, "sql status")).contains("no SQL server is running");
  }

  /** With the startup cache that it has now, the server accepts statements before Flink runs. */
  @Test
  @Order(6)
  void queriesWithAndWithoutFlinkWorkDirectlyAfterAStart() throws Exception {
    server.produce("orders", null, "{\"customer\":\"bo\",\"amount\":5}");

    String output =
        server.command(
            0,
            "sql --output json --execute",
            """
            SELECT amount FROM orders WHERE amount = 5;
            SELECT COUNT(*) AS n FROM orders;
            SELECT total FROM totals WHERE total = 9 EMIT CHANGES LIMIT 1\
            """);

    assertThat(output)
        .contains("starting the SQL server", "{\"amount\":5}", "{\"N\":4}", "{\"TOTAL\":9}");
    assertThat(server.command(0, "sql stop")).contains("stopped");
  }

  private static PseudoTerminal prompt() throws IOException {
    return new PseudoTerminal(
        "bin/milena sql",
        Map.of(
            "MILENA_SQL_DATA",
            server.directory().path().toString(),
            "MILENA_BOOTSTRAP",
            node.bootstrap()));
  }
}
