package io.milena.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks the Prometheus alert rules in deploy/ with {@code promtool}, and that each has a runbook
 * entry.
 */
@Timeout(120)
class AlertRulesTest {

  private static final Path RULES = Path.of("deploy/prometheus/alerts.yaml");
  private static final Path CASES = Path.of("deploy/prometheus/alerts-test.yaml");
  private static final Path RUNBOOK = Path.of("docs/operations/runbook.md");

  private static List<String> find(String regex, Path file) throws IOException {
    return Pattern.compile(regex)
        .matcher(Files.readString(file))
        .results()
        .map(match -> match.group(1))
        .toList();
  }

  @Test
  void everyAlertHasATestAndARunbookEntry() throws IOException {
    List<String> alerts = find("- alert: (\\w+)", RULES);

    assertThat(alerts).isNotEmpty().doesNotHaveDuplicates();
    assertThat(find("alertname: (\\w+)", CASES)).containsAll(alerts);
    assertThat(find("(?m)^## (\\w+)", RUNBOOK)).containsExactlyInAnyOrderElementsOf(alerts);
    assertThat(find("runbook_url: (\\S+)", RULES))
        .isEqualTo(
            alerts.stream().map(alert -> RUNBOOK + "#" + alert.toLowerCase(Locale.ROOT)).toList());
  }

  @Test
  void everyAggregationKeepsClustersApart() throws IOException {
    assertThat(find("\\b((?:sum|min|max|avg|count|group)(?: by)? ?\\([^)]*)", RULES))
        .isNotEmpty()
        .allSatisfy(
            aggregation -> assertThat(aggregation).contains(" by (namespace, milena_cluster"));
  }

  @Test
  void theAlertsFireWhenTheyShould() throws Exception {
    assumeTrue(
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .anyMatch(directory -> Files.isExecutable(Path.of(directory, "promtool"))),
        "promtool is not installed");
    Process promtool =
        new ProcessBuilder("promtool", "test", "rules", CASES.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(promtool.waitFor()).as(output).isZero();
  }
}
