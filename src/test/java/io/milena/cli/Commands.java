package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;

/** Runs commands of {@code milena} in this process, for tests of any package. */
public final class Commands {

  private Commands() {}

  /** What a command has printed, to either stream; it must end with this code. */
  public static String run(int exitCode, String... arguments) {
    StringWriter out = new StringWriter();
    int ended =
        Main.commandLine(false)
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(out))
            .execute(arguments);
    assertThat(ended).as("%s", out).isEqualTo(exitCode);
    return out.toString();
  }
}
