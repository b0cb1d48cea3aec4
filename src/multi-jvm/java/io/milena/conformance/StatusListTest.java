package io.milena.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.conformance.TestStatus.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class StatusListTest {
  private static final TestStatus DIAGNOSED = TestStatus.parse("s A#a differs Error:12 # a reason");

  @Test
  void everyTestHasOneStatusWithItsEvidenceAndReason() throws IOException {
    String page =
        Files.readString(Path.of("docs/reference/kafka-differences.md")).replaceAll("\\s+", " ");
    Collection<TestStatus> list = TestStatus.read(TestStatus.LIST).values();

    assertThat(list.size()).isEqualTo(Files.readAllLines(TestStatus.LIST).size());
    assertThat(list).filteredOn(test -> !isJustified(test, page)).isEmpty();
  }

  private static boolean isJustified(TestStatus test, String page) {
    boolean hasFailed = !test.evidence().isEmpty();
    boolean hasNote = !test.note().isEmpty();
    return switch (test.kind()) {
      case PASSES, UNRUN -> !hasFailed;
      case FAILS -> hasFailed;
      case DIFFERS -> hasFailed && hasNote && page.contains(test.note());
      case INTERNAL -> hasFailed && (hasNote || !test.evidence().contains(":"));
      case EXCLUDED -> hasNote;
    };
  }

  @Test
  void everyTestIsInOneSuite() throws IOException {
    List<Pattern> parts =
        Pattern.compile("kafka-tests/run '(.*)'")
            .matcher(Files.readString(Path.of(".ci/suites")))
            .results()
            .map(match -> Pattern.compile(match.group(1)))
            .toList();

    assertThat(Files.readAllLines(TestStatus.LIST))
        .filteredOn(line -> parts.stream().filter(part -> part.matcher(line).find()).count() != 1)
        .isEmpty();
  }

  @Test
  void aDiagnosisHoldsOnlyForTheSameFailure() {
    TestStatus same = TestStatus.parse("s A#a fails Error:12 # a message");
    assertThat(Results.changes(List.of(DIAGNOSED), Map.of(same.key(), same))).isEmpty();
    assertThat(Results.update(DIAGNOSED, same)).isEqualTo(DIAGNOSED);

    for (String line : List.of("s A#a fails Error:11", "s A#a fails Error:12*2", "s A#a passes")) {
      TestStatus other = TestStatus.parse(line);
      assertThat(Results.changes(List.of(DIAGNOSED), Map.of(other.key(), other))).hasSize(1);
      assertThat(Results.update(DIAGNOSED, other)).hasToString(line);
    }
    assertThat(Results.changes(List.of(DIAGNOSED), Map.of())).hasSize(1);
  }

  @Test
  void aTestIsInternalOnlyIfEachFailureIsAMissingMethodOfAServer() {
    Failure server = Failure.of(new NoSuchMethodError("'int kafka.server.KafkaBroker.metrics()'"));
    Failure library = Failure.of(new NoSuchMethodError("'int scala.Option.size()'"));

    assertThat(Failure.result(DIAGNOSED, List.of(server, server)))
        .hasToString("s A#a internal KafkaBroker.metrics*2");
    assertThat(Failure.result(DIAGNOSED, List.of(server, library)).kind()).isEqualTo(Kind.FAILS);
  }
}
