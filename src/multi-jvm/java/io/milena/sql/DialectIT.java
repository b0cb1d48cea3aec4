package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the scripts in {@code src/test/resources/sql/cases} on a SQL server. {@code
 * -Dmilena.sql.cases=REGEX} selects files. Besides statements, whose further lines are indented, a
 * script has these lines:
 *
 * <pre>
 * &gt; topic timestamp key value   writes a record
 * ? topic                       reads all records of a topic, each as "timestamp key value"
 * &lt; row                         expects the next row or record; "-" marks a deleted row
 * ~ row                         expects a row at any position
 * = text                        expects a part of the statement's result
 * ! text                        expects a part of the error that rejects the statement
 * </pre>
 *
 * The variable {@code query} has the ID of the last persistent query. A push query is read only as
 * far as rows are expected, so the last input of a case must produce a row if the case is to detect
 * a surplus one.
 */
@Tag("sql")
@Timeout(600)
@ExtendWith(ServerLogCheck.class)
class DialectIT {
  private static final Pattern STEP =
      Pattern.compile("(?m)^([A-Z>?(].*(?:\n .*)*)((?:\n[<~=!] .*)*)");

  static List<Path> cases() throws IOException {
    String selected = "(" + System.getProperty("milena.sql.cases", ".*") + ")\\.sql";
    try (Stream<Path> files = Files.list(Path.of("src/test/resources/sql/cases"))) {
      return files
          .filter(file -> file.getFileName().toString().matches(selected))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("cases")
  void aScriptGivesTheExpectedResults(Path file) throws Exception {
    SoftAssertions all = new SoftAssertions();
    try (SqlSession session = new SqlSession()) {
      for (Matcher step = STEP.matcher(Files.readString(file)); step.find(); ) {
        String action = step.group(1);
        List<String> expectations = step.group(2).lines().skip(1).toList();
        try {
          run(session, action, expectations);
        } catch (AssertionError | RuntimeException failure) {
          all.fail("%s%n%s", action, failure.getMessage());
        }
      }
    }
    all.assertAll();
  }

  private static void run(SqlSession session, String action, List<String> expectations)
      throws Exception {
    List<String> expected = expectations.stream().map(line -> line.substring(2)).toList();
    char kind = expectations.isEmpty() ? ' ' : expectations.getFirst().charAt(0);
    if (action.startsWith("> ")) {
      String[] parts = action.split(" ", 5);
      session.produce(parts[1], Long.parseLong(parts[2]), orNull(parts[3]), orNull(parts[4]));
    } else if (action.startsWith("? ")) {
      String topic = action.substring(2);
      Await.until(
          () -> session.records(topic).size() >= expected.size(), topic + " has its records");
      assertThat(session.records(topic)).containsExactlyElementsOf(expected);
    } else if (kind == '!') {
      assertThatThrownBy(() -> session.run(action, 0))
          .isInstanceOf(SqlClient.RejectedException.class)
          .hasMessageContaining(expected.getFirst());
    } else if (kind == '=') {
      assertThat(session.run(action, 0).toString()).contains(expected);
    } else if (kind == '~') {
      assertThat(session.run(action, expected.size()))
          .containsExactlyInAnyOrderElementsOf(expected);
    } else if (kind == '<') {
      assertThat(session.run(action, expected.size())).containsExactlyElementsOf(expected);
    } else {
      session.run(action, 0);
    }
  }

  private static String orNull(String text) {
    return text.equals("null") ? null : text;
  }
}
