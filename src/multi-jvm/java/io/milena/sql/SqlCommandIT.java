package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the first steps of the guide, from the download of Flink to a persistent query. */
@Tag("extended")
class SqlCommandIT {

  @TempDir Path directory;

  @Test
  void queriesTopicWithoutAnySetup() throws Exception {
    try (NodeProcess node = NodeProcess.start(directory.resolve("node"));
        SqlServerProcess server =
            new SqlServerProcess(directory.resolve("sql"), node.bootstrap())) {
      server.produce(
          "orders",
          null,
          "{\"customer\":\"ana\",\"amount\":3}",
          null,
          "{\"customer\":\"bo\",\"amount\":4}");

      String output =
          server.command(
              0,
              "sql --output json --execute",
              """
              SELECT SUM(amount) AS total FROM orders;
              CREATE TABLE totals WITH (VALUE_FORMAT = 'PROTOBUF') AS SELECT customer, SUM(amount) AS total FROM orders GROUP BY customer;
              SELECT * FROM totals WHERE customer = 'ana'\
              """);

      assertThat(output)
          .contains(
              "starting the SQL server", "{\"TOTAL\":7}", "{\"customer\":\"ana\",\"TOTAL\":3}");
      assertThat(server.command(0, "sql stop")).contains("stopped");
    }
  }
}
