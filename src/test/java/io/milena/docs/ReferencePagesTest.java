package io.milena.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.config.ConfigurationPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the generated reference pages match the code, or regenerates them. */
@Timeout(120)
class ReferencePagesTest {
  private static final String UPDATE = "milena.docs.update";
  private static final String COMMAND = "mvn test -Dtest=ReferencePagesTest -D" + UPDATE + "=true";

  @Test
  void theConfigurationReferenceIsCurrent() throws IOException {
    check("docs/reference/configuration.md", ConfigurationPage.generate());
  }

  @Test
  void theCommandLineReferenceIsCurrent() throws IOException {
    check("docs/reference/cli.md", CommandLinePage.generate());
  }

  @Test
  void theMetricsReferenceIsCurrent(@TempDir Path directory) throws Exception {
    check("docs/reference/metrics.md", MetricsPage.generate(directory));
  }

  @Test
  void theCompatibilityReferenceIsCurrent(@TempDir Path directory) throws IOException {
    check("docs/reference/kafka-compatibility.md", CompatibilityPage.generate(directory));
  }

  @Test
  void theSqlFunctionReferenceIsCurrent() throws IOException {
    check("docs/reference/sql-functions.md", SqlFunctionsPage.generate());
  }

  @Test
  void theHttpReferenceIsCurrent() throws IOException {
    check("docs/reference/http.md", HttpPage.generate());
  }

  @Test
  void theMemoryPlanIsCurrent() throws IOException {
    checkTables("docs/internals/growth.md", "MemoryPlan", MemoryPlanTables.generate());
  }

  @Test
  void theRecoveryTableIsCurrent() throws IOException {
    checkTables("docs/internals/storage.md", "RecoveryTable", RecoveryActionsTable.generate());
  }

  /** Checks the generated part of a page whose other parts are written by hand. */
  private static void checkTables(String page, String source, Markdown tables) throws IOException {
    String begin = "<!-- Generated from " + source + ". Do not edit; run: " + COMMAND + " -->\n\n";
    String end = "\n<!-- End of the generated tables. -->";
    String text = Files.readString(Path.of(page));
    assertThat(text).contains(begin, end);
    check(
        page,
        text.substring(0, text.indexOf(begin))
            + begin
            + tables
            + text.substring(text.indexOf(end)));
  }

  private static void check(String page, Markdown generated) throws IOException {
    check(
        page,
        "<!-- Generated from the code. Do not edit; run: " + COMMAND + " -->\n\n" + generated);
  }

  private static void check(String page, String expected) throws IOException {
    if (Boolean.getBoolean(UPDATE)) {
      Files.writeString(Path.of(page), expected);
    }
    assertThat(Path.of(page)).as("%s is stale; run: %s", page, COMMAND).hasContent(expected);
  }
}
