package io.milena.sql;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.node.Await;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Map;
import org.awaitility.core.ConditionTimeoutException;

/** Runs a command in a pseudo-terminal, which {@code script} from util-linux provides. */
final class PseudoTerminal implements AutoCloseable {

  static final String CTRL_C = "\003";
  static final String CTRL_D = "\004";

  /** Selects the previous entry of the history. */
  static final String CTRL_P = "\020";

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Process process;
  private final StringBuilder output = new StringBuilder();
  private int matched;

  PseudoTerminal(String command, Map<String, String> environment) throws IOException {
    // The tests may run as a background job, whose processes inherit an ignored SIGINT.
    ProcessBuilder builder =
        new ProcessBuilder(
                "env",
                "--default-signal=INT",
                "script",
                "-qfec",
                "stty cols 200 rows 50 && exec " + command,
                "/dev/null")
            .redirectErrorStream(true);
    builder.environment().put("SHELL", "/bin/sh");
    builder.environment().put("TERM", "xterm");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("MILENA_BUILD", "off");
    builder.environment().put("MILENA_AOT", "off");
    builder.environment().putAll(environment);
    process = builder.start();
  }

  PseudoTerminal type(String keys) throws IOException {
    process.getOutputStream().write(keys.getBytes(UTF_8));
    process.getOutputStream().flush();
    return this;
  }

  /** Waits until the text appears after the previously expected text. */
  PseudoTerminal expect(String text) {
    try {
      Await.await(text).atMost(TIMEOUT).until(() -> read().indexOf(text, matched) >= 0);
    } catch (ConditionTimeoutException timeout) {
      throw new AssertionError("'%s' did not appear in: %s".formatted(text, output), timeout);
    }
    matched = output.indexOf(text, matched) + text.length();
    return this;
  }

  private StringBuilder read() throws IOException {
    InputStream in = process.getInputStream();
    return output.append(new String(in.readNBytes(in.available()), ISO_8859_1));
  }

  int exitCode() {
    Await.until(() -> !process.isAlive(), "the command has exited");
    return process.exitValue();
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }
}
