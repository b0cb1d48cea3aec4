package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test if a SQL server has logged an unexpected ERROR. Test classes run concurrently and
 * share a server, so the cause can be another test. Each error is reported once, with the path of
 * its log.
 */
final class ServerLogCheck implements AfterEachCallback, AfterAllCallback {
  private static final Pattern ERROR =
      Pattern.compile("(?m)^[\\d-]+ [\\d:.]+ ERROR .*(\\n\\D.*){0,3}");

  /** Flink logs this if a job stops while a checkpoint is being triggered, which is harmless. */
  private static final String ABORTED_CHECKPOINT = "Trying to open gateway for unseen checkpoint";

  /** The texts of the expected errors of each log. */
  private static final Map<Path, List<String>> LOGS = new HashMap<>();

  private static final Set<String> REPORTED = new HashSet<>();

  /** Adds a log, and allows the errors in it that contain one of some texts. */
  static synchronized void watch(Path log, String... expected) {
    LOGS.computeIfAbsent(log, _ -> new ArrayList<>(List.of(ABORTED_CHECKPOINT)))
        .addAll(List.of(expected));
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    check();
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    check();
  }

  private static synchronized void check() throws IOException {
    List<String> errors = new ArrayList<>();
    for (Map.Entry<Path, List<String>> log : LOGS.entrySet()) {
      for (Matcher error = ERROR.matcher(read(log.getKey())); error.find(); ) {
        if (log.getValue().stream().noneMatch(error.group()::contains)
            && REPORTED.add(error.group())) {
          errors.add(log.getKey() + ": " + error.group());
        }
      }
    }
    assertThat(errors).as("unexpected errors in the logs of SQL servers").isEmpty();
  }

  private static String read(Path log) throws IOException {
    try {
      return Files.readString(log, StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException _) {
      return ""; // The server has not started, or its test class has ended.
    }
  }
}
