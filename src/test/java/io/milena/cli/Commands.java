package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.cli.Main;
import java.io.StringWriter;

/** Runs commands of {@code milena} in this process, for tests of any package. */
public final class Commands {

  private Commands() {}

  /** Runs a command, asserts its exit code and returns its combined standard output and error. */
  public static String run(int exitCode, String... arguments) {
    StringWriter out = new StringWriter();
    int ended = Main.run(out, out, arguments);
    assertThat(ended).as("%s", out).isEqualTo(exitCode);
    return out.toString();
  }

  /**
   * Runs a command with one writer for its standard output and error, and returns its exit code.
   */
  public static int run(StringWriter out, String... arguments) {
    return Main.run(out, out, arguments);
  }
}
