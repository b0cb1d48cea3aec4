package io.milena.sql.cli;

import static io.milena.cli.Commands.run;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the failures of {@code milena sql} that need neither a node nor a server. */
class SqlCommandTest {

  @TempDir Path directory;

  @Test
  void optionBeforeSubcommandIsRejectedInsteadOfIgnored() {
    assertThat(run(2, "sql", "--data", directory.toString(), "status"))
        .contains("specify --data after the subcommand");
  }

  @Test
  void stalePidFileIsNotMistakenForServer() throws IOException {
    Files.writeString(directory.resolve("server.pid"), ProcessHandle.current().pid() + "\n");

    assertThat(run(3, "--debug", "sql", "stop", "--data", directory.toString()))
        .contains("no SQL server is running on " + directory);
  }

  @Test
  void unreadableScriptIsNamed() throws IOException {
    Path script = Files.write(directory.resolve("latin.sql"), new byte[] {(byte) 0xE9, ';'});

    assertThat(run(1, "sql", "--file", script.toString())).contains(script + " is not UTF-8 text");
    assertThat(run(3, "sql", "--file", script + ".old")).contains("no such file");
  }

  @Test
  void argumentMustBeTheOnlyScript() {
    assertThat(run(2, "sql", "SHOW STREAMS", "-e", "SHOW TABLES")).contains("specify only one");
    assertThat(run(2, "sql", "stpo")).contains("neither a command nor a statement");
  }
}
