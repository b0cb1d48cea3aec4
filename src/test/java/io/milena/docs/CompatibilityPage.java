package io.milena.docs;

import static io.milena.docs.Markdown.code;

import io.milena.broker.nodes.RejectedApiHandler;
import io.milena.conformance.TestStatus;
import io.milena.conformance.TestStatus.Kind;
import io.milena.network.handler.ApiHandler;
import io.milena.node.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;

/** Generates the results of Kafka's tests from their status list, and the APIs from a node. */
final class CompatibilityPage {
  private static final String TESTS =
      """
      # Compatibility with Kafka

      ## Kafka's tests

      Apache Kafka's published tests [run unchanged](../../src/multi-jvm/kafka-tests/README.md) against Milena's nodes. The
      [status list](../../src/multi-jvm/kafka-tests/status.txt) names every test whose class starts brokers. A test with several variants
      counts once. `core-4.0` has the tests that Kafka 4.4 no longer publishes, and 3.9 is the last release that publishes those of Streams.
      `share-4.0` runs the tests of share consumers from 4.0 with the client of 4.4, because their protocol changed in 4.1.

      %d tests have run and need no internal objects, and %d of them pass (%.1f %%).
      """;
  private static final String APIS =
      """
      ## APIs

      The table compares the stable versions in Kafka 4.4 with those that a node serves. A request for an absent API is rejected, or closes the connection.
      """;

  private CompatibilityPage() {}

  static Markdown generate(Path directory) throws IOException {
    Collection<TestStatus> tests = TestStatus.read(TestStatus.LIST).values();
    long passed = count(tests, Kind.PASSES, "");
    long comparable = passed + count(tests, Kind.DIFFERS, "") + count(tests, Kind.FAILS, "");

    List<String> suites = tests.stream().map(TestStatus::suite).distinct().toList();
    List<String> headings = new ArrayList<>(List.of("Status", "Meaning", "Total"));
    headings.addAll(suites);
    try (TestNode node = TestNode.start(directory)) {
      return new Markdown()
          .block(String.format(Locale.ROOT, TESTS, comparable, passed, 100.0 * passed / comparable))
          .table(
              Stream.of(Kind.values()).map(kind -> row(kind, suites, tests)).toList(),
              headings.toArray(String[]::new))
          .block(APIS)
          .table(
              Stream.of(ApiKeys.values()).map(api -> row(api, node.apis())).toList(),
              "Key",
              "API",
              "Kafka",
              "Milena");
    }
  }

  private static long count(Collection<TestStatus> tests, Kind kind, String suitePrefix) {
    return tests.stream()
        .filter(it -> it.kind() == kind && it.suite().startsWith(suitePrefix))
        .count();
  }

  private static List<String> row(Kind kind, List<String> suites, Collection<TestStatus> tests) {
    List<String> row = new ArrayList<>(List.of(code(kind.toString()), kind.meaning));
    row.add(Long.toString(count(tests, kind, "")));
    suites.forEach(suite -> row.add(Long.toString(count(tests, kind, suite))));
    return row;
  }

  private static List<String> row(ApiKeys api, List<ApiHandler> handlers) {
    String kafka = range(api.oldestVersion(), api.latestVersion(false));
    boolean isOfControllers = api.hasValidVersion() && !ApiKeys.brokerApis().contains(api);
    String served =
        handlers.stream()
            .filter(handler -> handler.api() == api && !(handler instanceof RejectedApiHandler))
            .map(handler -> range(handler.minVersion(), handler.maxVersion()))
            .findAny()
            .orElse("absent");
    return List.of(
        Short.toString(api.id),
        api.name,
        kafka + (isOfControllers ? ", only on controllers" : ""),
        served);
  }

  private static String range(int min, int max) {
    return max < min ? "none" : min == max ? Integer.toString(min) : min + "–" + max;
  }
}
