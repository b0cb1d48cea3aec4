package io.milena.build;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Redirects standard output and standard error, and with them Logback and {@code
 * java.util.logging}, to the file that the system property {@code milena.test.log} names. The file
 * also records when each test starts and ends. The console shows only failures.
 *
 * <p>Maven sets the property. Without it, as in an IDE, output is not redirected.
 */
public final class TestLog implements TestExecutionListener {

  private final String file = System.getProperty("milena.test.log", "");
  private PrintStream standardOutput;
  private PrintStream standardError;
  private PrintStream log;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (file.isEmpty()) {
      return;
    }
    try {
      Path path = Path.of(file).toAbsolutePath();
      Files.createDirectories(path.getParent());
      log = new PrintStream(Files.newOutputStream(path), true, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    standardOutput = System.out;
    standardError = System.err;
    standardOutput.println("The output of the tests is written to " + file);
    // The redirection is never undone, because background threads may log until the JVM exits.
    System.setOut(log);
    System.setErr(log);
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (log != null) {
      log.println(marker("STARTED", test));
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (log == null) {
      return;
    }
    log.println(marker(result.getStatus().name(), test));
    result.getThrowable().ifPresent(failure -> failure.printStackTrace(log));
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      standardError.printf("%s failed. The log and the stack trace are in %s%n", name(test), file);
    }
  }

  private static String marker(String event, TestIdentifier test) {
    return "%tT.%<tL ===== %s %s".formatted(LocalTime.now(), event, name(test));
  }

  private static String name(TestIdentifier test) {
    return switch (test.getSource().orElse(null)) {
      case ClassSource source -> source.getClassName();
      case MethodSource source -> source.getClassName() + "#" + test.getLegacyReportingName();
      case null, default -> test.getDisplayName();
    };
  }
}
