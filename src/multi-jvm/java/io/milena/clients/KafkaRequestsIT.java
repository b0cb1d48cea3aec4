package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Runs Apache Kafka's request tests for groups from its published jars, each against new nodes.
 * {@code -Dmilena.kafka.tests=REGEX} selects tests by a part of their name. The tests in {@code
 * request-test-differences.txt} must fail at the listed line, and are reported as skipped.
 */
class KafkaRequestsIT {

  private static final Path SOURCES = ForeignClient.SCRIPTS.resolve("groups");
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final List<String> CLASSES =
      List.of(
          "ConsumerGroupDescribeRequestTest",
          "ConsumerGroupHeartbeatRequestTest",
          "ConsumerProtocolMigrationTest",
          "DeleteGroupsRequestTest",
          "DescribeGroupsRequestTest",
          "HeartbeatRequestTest",
          "JoinGroupRequestTest",
          "LeaveGroupRequestTest",
          "ListGroupsRequestTest",
          "OffsetCommitRequestTest",
          "OffsetDeleteRequestTest",
          "OffsetFetchRequestTest",
          "ShareFetchAcknowledgeRequestTest",
          "ShareGroupDescribeRequestTest",
          "ShareGroupHeartbeatRequestTest",
          "StreamsGroupDescribeRequestTest",
          "StreamsGroupHeartbeatRequestTest",
          "StreamsGroupTopologyDescriptionNoPluginRequestTest",
          "SyncGroupRequestTest",
          "TxnOffsetCommitRequestTest");

  private record Difference(String reason, String location) {}

  @TempDir static Path directory;

  @TestFactory
  @Execution(ExecutionMode.CONCURRENT)
  @SuppressWarnings("unchecked")
  Stream<DynamicTest> requestTests() throws Exception {
    ClassLoader loader = compileAdapter();
    Map<String, ThrowingConsumer<Path>> tests = new TreeMap<>();
    for (String name : CLASSES) {
      Object found =
          loader
              .loadClass("RequestTests")
              .getMethod("of", Class.class)
              .invoke(null, loader.loadClass("kafka.server." + name));
      assertThat((Map<?, ?>) found).as(name).isNotEmpty();
      tests.putAll((Map<String, ThrowingConsumer<Path>>) found);
    }
    Map<String, Difference> differences = readDifferences();
    String selected = ".*(" + System.getProperty("milena.kafka.tests", "") + ").*";
    return tests.keySet().stream()
        .filter(name -> name.matches(selected))
        .map(name -> {
          Executable test = () -> run(tests.get(name), loader);
          Difference difference =
              differences.getOrDefault(name, differences.get(name.replaceAll("\\[.*", "")));
          return dynamicTest(name, difference == null ? test : () -> expect(difference, test));
        });
  }

  private static void run(ThrowingConsumer<Path> test, ClassLoader loader) {
    assertTimeoutPreemptively(
        TIMEOUT,
        () -> {
          Thread.currentThread().setContextClassLoader(loader);
          test.accept(Files.createTempDirectory(directory, "cluster"));
        });
  }

  private static void expect(Difference difference, Executable test) {
    assertThatThrownBy(test::execute, "a test that is listed as a difference")
        .hasStackTraceContaining(difference.location());
    abort(difference.reason());
  }

  /** Compiles the adapter, which needs both Kafka's jars and the classes of this JVM. */
  private static ClassLoader compileAdapter() throws IOException {
    List<Path> path = new ArrayList<>();
    try (Stream<Path> jars = Files.list(ForeignClient.installed("kafka-tests"))) {
      jars.sorted().forEach(path::add);
    }
    Path classes = Files.createDirectory(directory.resolve("classes"));
    String classPath =
        Stream.concat(Stream.of(System.getProperty("java.class.path")), path.stream())
            .map(Object::toString)
            .collect(Collectors.joining(File.pathSeparator));
    String[] arguments = {
      "-proc:none",
      "-cp",
      classPath,
      "-d",
      classes.toString(),
      SOURCES.resolve("RequestTests.java").toString(),
      SOURCES.resolve("RequestTestCluster.java").toString()
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    path.add(classes);
    List<URL> urls = new ArrayList<>();
    for (Path each : path) {
      urls.add(each.toUri().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new), KafkaRequestsIT.class.getClassLoader());
  }

  /** Reads paragraphs that consist of comment lines with a reason, and the tests it applies to. */
  private static Map<String, Difference> readDifferences() throws IOException {
    Map<String, Difference> differences = new HashMap<>();
    for (String paragraph :
        Files.readString(SOURCES.resolve("request-test-differences.txt")).split("\n\n")) {
      String reason =
          paragraph
              .lines()
              .filter(line -> line.startsWith("#"))
              .map(line -> line.substring(1).strip())
              .collect(Collectors.joining(" "));
      paragraph
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.split(" +", 2))
          .forEach(fields -> {
            String location =
                fields[1].matches("\\d+")
                    ? "(%s.scala:%s)".formatted(fields[0].split("\\.")[0], fields[1])
                    : fields[1];
            differences.put(fields[0], new Difference(reason, location));
          });
    }
    return differences;
  }
}
