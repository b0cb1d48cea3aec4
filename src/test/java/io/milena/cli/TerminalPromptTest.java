package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** The commands have an invalid address, so one that is not cancelled fails when it connects. */
class TerminalPromptTest {
  private static final CommandLine MILENA = new Main().newCommandLine();
  private static final String CONNECTING = "is not HOST:PORT";

  @CommandLine.Command
  private record Terminal(String reply) implements RootCommand {
    @Override
    public CommandLine newCommandLine() {
      return MILENA;
    }

    @Override
    public Optional<String> prompt(String text) {
      return Optional.of(reply);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "topics delete t",
        "groups delete g",
        "users delete u",
        "schemas delete s",
        "connect reset p",
        "connect remove p",
        "link failover l",
        "link delete l"
      })
  void destructiveCommandIsCancelledByDefault(String command) {
    assertThat(run("", command)).contains("cancelled; nothing was changed");
  }

  @Test
  void continuesAfterConfirmation() {
    assertThat(run("y", "topics delete t")).contains(CONNECTING);
    assertThat(run("n", "topics delete t --yes")).contains(CONNECTING);
  }

  private static String run(String reply, String command) {
    String[] arguments = (command + " --bootstrap nowhere").split(" ");
    Object named = MILENA.getSubcommands().get(arguments[0]).getCommand();
    StringWriter err = new StringWriter();
    new CommandLine(new Terminal(reply))
        .addSubcommand(named.getClass())
        .setErr(new PrintWriter(err))
        .execute(arguments);
    return err.toString();
  }
}
