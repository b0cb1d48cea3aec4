package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.connect.FileWorker;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code bin/milena apply} and {@code export} with a Connect worker and a SQL server. */
@Tag("sql")
@Timeout(600)
@ExtendWith(ServerLogCheck.class)
class ApplyIT {

  @TempDir Path directory;

  private TestNode node;

  private String run(int exitCode, String command) {
    String server = command.startsWith("apply") ? " --data " + directory.resolve("sql-data") : "";
    return Commands.run(exitCode, (command + server + " -b " + node.bootstrap()).split(" ", -1));
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  @Test
  void sourceQueryAndSinkAreAppliedInOrderExportedAndProtected() throws Exception {
    Path files = directory.resolve("cluster");
    Path copy = directory.resolve("copy");
    write(directory.resolve("lines"), "one\ntwo\n");
    write(files.resolve("topics.yaml"), "topics: {lines: {partitions: 1}, other: }");
    String strings = "value.converter = org.apache.kafka.connect.storage.StringConverter\n";
    write(
        files.resolve("pipelines/in.properties"),
        strings
            + "connector.class = FileStreamSource\ntopic = lines\nfile = "
            + directory.resolve("lines"));
    write(
        files.resolve("pipelines/out.properties"),
        strings
            + "connector.class = FileStreamSink\ntopics = LOUD\nfile = "
            + copy
            + "\nmilena.unchecked = credential\ncredential = sesame");
    String sql =
        """
        CREATE TYPE point AS STRUCT<x INT, y INT>;
        CREATE STREAM words (word STRING) WITH (KAFKA_TOPIC = 'lines', VALUE_FORMAT = 'KAFKA');
        SET 'commit.interval.ms' = '250';
        CREATE STREAM loud AS SELECT UCASE(word) AS word FROM words -- in upper case
        ;
        """;
    try (TestNode started = TestNode.start(directory.resolve("node"));
        FileWorker _ = new FileWorker(directory.resolve("connect"), started.bootstrap());
        SqlServerProcess server =
            new SqlServerProcess(directory.resolve("sql-data"), started.bootstrap())) {
      node = started;
      server.start();
      write(files.resolve("sql/a.sql"), sql + "CREATE STRAEM later;");
      assertThat(run(ExitCode.USAGE, "apply " + files)).contains("a.sql: line 6:");
      assertThat(node.knows("lines")).isFalse();

      write(files.resolve("sql/a.sql"), sql);
      assertThat(run(ExitCode.OK, "apply " + files))
          .containsSubsequence(
              "+ topic lines", "+ pipeline in", "+ sql", "+ pipeline out", "applied");
      Await.until(
          () -> Files.exists(copy) && Files.readString(copy).equals("ONE\nTWO\n"),
          "the sink has written");
      Await.until(
          () -> run(ExitCode.OK, "connect status -O json").contains("\"out\""),
          "the worker reports it");
      Path clone = Files.move(files, directory.resolve("clone"));
      assertThat(run(ExitCode.OK, "apply " + clone + " --dry-run")).endsWith("no differences\n");

      Path exported = directory.resolve("exported");
      run(ExitCode.OK, "export " + exported);
      assertThat(exported.resolve("pipelines/out.properties"))
          .content()
          .contains("credential = ${env:OUT_CREDENTIAL}");
      assertThat(exported.resolve("sql/statements.sql"))
          .content()
          .containsSubsequence("POINT", "STREAM words", "'250'", "STREAM loud");
      assertThat(run(ExitCode.OK, "apply " + exported + " --prune --dry-run"))
          .endsWith("no differences\n");

      write(
          clone.resolve("sql/b.sql"),
          "CREATE STREAM more (a INT) WITH (KAFKA_TOPIC = 'other', VALUE_FORMAT = 'JSON');");
      write(
          clone.resolve("pipelines/in.properties"),
          Files.readString(clone.resolve("pipelines/in.properties")) + "\nbatch.size = 7");
      Files.delete(clone.resolve("pipelines/out.properties"));
      assertThat(run(ExitCode.DIFFERENT, "apply " + clone + " --dry-run"))
          .contains("~ pipeline in\n    batch.size: (not set) -> 7\n+ sql Stream MORE\n")
          .doesNotContain("- pipeline");
      assertThat(run(ExitCode.OK, "apply " + clone + " --prune --yes")).contains("- pipeline out");

      write(clone.resolve("sql/a.sql"), sql.replace("UCASE", "LCASE"));
      assertThat(run(ExitCode.OK, "apply " + clone))
          .containsSubsequence("~ sql Stream LOUD", "keeps its state", "LCASE", "applied");

      server.kill();
      run(ExitCode.OK, "topics create anchor unused");
      write(directory.resolve("few/topics.yaml"), "topics: {anchor: }");
      run(ExitCode.OK, "apply " + directory.resolve("few") + " --prune --yes");
      assertThat(run(ExitCode.OK, "topics list --names").lines())
          .contains("lines", "LOUD", "other", "connect-requests")
          .doesNotContain("unused");
    }
  }
}
