package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.milena.faults.DamageFixture.Situation;
import io.milena.faults.DamagePlan.Case;
import io.milena.faults.FaultCluster.Disks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Damages every kind of file of one stopped node in every way, and restarts the cluster. Clients
 * must get the right data or an error, the other nodes must keep their records, and all replicas
 * must become identical without an operator.
 *
 * <p>{@code -Dmilena.damage.cases=REGEX} selects cases by their whole names, such as {@code
 * last/plain/active.log/flip}. The results are in {@code target/faults/damage-matrix.md}.
 */
@Tag(WHOLE_LIST)
@Timeout(600)
@Isolated
@Execution(ExecutionMode.SAME_THREAD)
class DamageMatrixIT {

  /**
   * Omits most of the cases that need a round of their own: it has the node's own files in one
   * situation, and only the active segment of the topics that have a single partition.
   */
  private static final String DEFAULT_CASES =
      String.join(
          "|",
          "\\w+/(?!node/|_schemas/|late/).*",
          "\\w+/(_schemas|late)/active.log/(?!empty|flip-epoch).*",
          "last/node/.*",
          "\\w+/node/(data|partitions|metadata)-directory/.*",
          "together/node/metadata/events/.*/empty");

  private static final Path TABLE = FaultReport.DIRECTORY.resolve("damage-matrix.md");

  @RegisterExtension
  static final FaultExtension CLUSTER =
      new FaultExtension(3, Disks.REAL, true).preparing(DamageFixture::configure);

  @TestFactory
  List<DynamicTest> nothingSpreadsAndNothingIsSilentlyWrong(@TempDir Path copies) throws Exception {
    Predicate<String> isSelected =
        Pattern.compile(System.getProperty("milena.damage.cases", DEFAULT_CASES))
            .asMatchPredicate();
    DamageFixture fixture = DamageFixture.prepare(CLUSTER.cluster(), copies);
    Files.writeString(
        TABLE,
        """
        | round | case | log | served without node 3 | seconds | result |
        | --- | --- | --- | --- | --- | --- |
        """);
    List<DynamicTest> tests = new ArrayList<>();
    for (Situation situation : Situation.values()) {
      List<List<Case>> rounds = new ArrayList<>(DamagePlan.rounds(fixture, situation, isSelected));
      if (isSelected.test(situation + "/undamaged")) {
        rounds.addFirst(List.of());
      }
      for (List<Case> cases : rounds) {
        int round = tests.size() + 1;
        String name =
            cases.size() == 1 ? cases.getFirst().name() : situation + ", " + cases.size() + " logs";
        tests.add(dynamicTest(round + ": " + name, () -> run(round, fixture, situation, cases)));
      }
    }
    assertThat(tests).as("the selected cases").isNotEmpty();
    return tests;
  }

  private static void run(int round, DamageFixture fixture, Situation situation, List<Case> cases)
      throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    for (int id : cluster.ids()) {
      cluster.node(id).note("=== Round " + round);
    }
    Instant start = Instant.now();
    DamageRound.Result result = new DamageRound(cluster, fixture, situation, cases).run();
    long seconds = Duration.between(start, Instant.now()).toSeconds();
    if (cases.isEmpty()) {
      addRow(round, situation + "/undamaged", "", seconds, result);
    }
    for (Case each : cases) {
      addRow(round, each.name(), each.partition().orElse(""), seconds, result);
    }
    assertThat(result.problems()).as("the problems of round %d in %s", round, TABLE).isEmpty();
  }

  private static void addRow(
      int round, String name, String log, long seconds, DamageRound.Result result)
      throws IOException {
    String outcome =
        result.problems().isEmpty()
            ? result
                .startFailure()
                .map(message -> "failed to start: " + message)
                .orElse("recovered")
            : result.problems().stream()
                .filter(problem -> log.isEmpty() || problem.startsWith(log + ":"))
                .map(problem -> "FAILED: " + problem)
                .findFirst()
                .orElse("the round failed for another log");
    Files.writeString(
        TABLE,
        "| %d | %s | %s | %d%% | %d | %s |%n"
            .formatted(round, name, log, result.percentServed(), seconds, outcome),
        APPEND);
  }
}
