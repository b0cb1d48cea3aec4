package io.milena.conformance;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.milena.conformance.TestStatus.Kind;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.Utf8Entry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Makes the status list name exactly those tests of a suite whose classes start brokers. */
final class Discovery {
  private static final Path REVIEWED = TestStatus.LIST.resolveSibling("addresses.txt");
  private static final Pattern HARNESS =
      Pattern.compile(
          "/(QuorumTestHarness|ClusterTest|ClusterInstance|KafkaClusterTestKit|EmbeddedKafkaCluster)\\b");
  private static final Pattern REMOTE_ADDRESS =
      Pattern.compile(
          "\\b(?!127\\.|0\\.)\\d+(\\.\\d+){3}|\\w+\\.(com|org|net|invalid)(?![\\w.])|(?<=://)(?!localhost)[a-z][\\w.-]+");

  /** The constants and the superclasses of each top-level class, including its nested classes. */
  private final Map<String, Set<String>> constants = new HashMap<>();

  private final Map<String, Set<String>> parents = new HashMap<>();
  private final List<String> classes = new ArrayList<>();

  /** Takes the suite and its jars of tests. */
  static void main(String[] arguments) throws IOException {
    String suite = arguments[0];
    Discovery discovery = new Discovery();
    for (String jar : List.of(arguments).subList(1, arguments.length)) {
      discovery.read(jar);
    }
    if (suite.startsWith("share-")) { // The other tests of its jar belong to core-4.0.
      discovery.classes.removeIf(name -> !name.endsWith(".ShareConsumerTest"));
    }
    Map<String, TestStatus> old = TestStatus.read(TestStatus.LIST);
    List<TestStatus> list = new ArrayList<>(old.values());
    list.removeIf(test -> test.suite().equals(suite));
    Set<String> newer =
        list.stream()
            .filter(test -> test.suite().compareTo(suite) > 0)
            .map(test -> identity(test.test()))
            .collect(Collectors.toSet());
    List<TestStatus> found =
        discovery
            .tests()
            .filter(test -> !newer.contains(identity(test)))
            .map(test -> new TestStatus(suite, test, Kind.UNRUN, "", ""))
            .toList();
    discovery.requireReviewedAddresses(found);
    found.forEach(test -> list.add(old.getOrDefault(test.key(), test)));
    TestStatus.writeList(list);
  }

  /** A class replaces its namesake in an older release, unless Kafka has moved tests out of it. */
  private static String identity(String test) {
    String name = test.substring(test.lastIndexOf('.') + 1);
    return name.matches("(ConsumerBounce|PlaintextAdminIntegration)Test#.*")
        ? name
        : name.split("#")[0];
  }

  private void read(String path) throws IOException {
    try (ZipFile jar = new ZipFile(path)) {
      for (var file : jar.stream().filter(it -> it.getName().endsWith(".class")).toList()) {
        var model = ClassFile.of().parse(jar.getInputStream(file).readAllBytes());
        String name = model.thisClass().asInternalName().replace('/', '.');
        String parent = model.superclass().orElseThrow().asInternalName().replace('/', '.');
        classes.add(name);
        parents.computeIfAbsent(outer(name), _ -> new HashSet<>()).add(outer(parent));
        for (var constant : model.constantPool()) {
          if (constant instanceof Utf8Entry text) {
            constants.computeIfAbsent(outer(name), _ -> new HashSet<>()).add(text.stringValue());
          }
        }
      }
    }
  }

  private static String outer(String className) {
    return className.split("\\$")[0];
  }

  /** Returns the matches in the constants of a top-level class and of its superclasses. */
  private Stream<String> search(String name, Pattern pattern) {
    return Stream.concat(
        constants.getOrDefault(name, Set.of()).stream()
            .flatMap(text -> pattern.matcher(text).results().map(MatchResult::group)),
        parents.getOrDefault(name, Set.of()).stream()
            .filter(parent -> !parent.equals(name))
            .flatMap(parent -> search(parent, pattern)));
  }

  private Stream<String> tests() {
    var request = LauncherDiscoveryRequestBuilder.request();
    classes.stream()
        .filter(name -> name.endsWith("Test") && search(outer(name), HARNESS).findAny().isPresent())
        .forEach(name -> request.selectors(selectClass(name)));
    TestPlan plan = LauncherFactory.create().discover(request.build());
    return plan.getRoots().stream()
        .flatMap(root -> plan.getDescendants(root).stream())
        .flatMap(id -> Runner.name(id.getSource()).stream());
  }

  private void requireReviewedAddresses(List<TestStatus> tests) throws IOException {
    Set<String> found = new TreeSet<>();
    tests.stream()
        .map(test -> outer(test.className()))
        .distinct()
        .forEach(name -> search(name, REMOTE_ADDRESS).forEach(it -> found.add(name + " " + it)));
    Files.readAllLines(REVIEWED).forEach(found::remove);
    if (!found.isEmpty()) {
      throw new IllegalStateException(
          "Exclude the tests that contact these addresses, and then add the lines to %s:%n%s"
              .formatted(REVIEWED, String.join("\n", found)));
    }
  }
}
