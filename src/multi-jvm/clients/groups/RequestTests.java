import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.api.ClusterConfigProperty;
import org.apache.kafka.common.test.api.ClusterFeature;
import org.apache.kafka.common.test.api.ClusterTest;
import org.apache.kafka.common.test.api.ClusterTestDefaults;
import org.apache.kafka.common.test.api.ClusterTests;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.function.ThrowingConsumer;

/**
 * Finds the methods of Kafka's test classes that are annotated with {@link ClusterTest}, and runs
 * each on a new {@link RequestTestCluster}. KafkaRequestsIT compiles and calls this class.
 */
public final class RequestTests {

  /** The settings that a test can override. Explicit heartbeat intervals are not adaptive. */
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "group.consumer.heartbeat.interval.ms", "5000",
          "group.share.heartbeat.interval.ms", "5000",
          "group.streams.heartbeat.interval.ms", "5000",
          "offsets.topic.num.partitions", "1",
          "offsets.topic.replication.factor", "1",
          "share.coordinator.state.topic.num.partitions", "1",
          "share.coordinator.state.topic.replication.factor", "1");

  /** Selects whether Kafka stores share state. Milena always does. */
  private static final String PERSISTER = "group.share.persister.class.name";

  private record Variant(int nodes, Map<String, String> settings, Map<String, Short> features) {}

  private RequestTests() {}

  /**
   * Returns the tests of a class and of its nested subclasses, which repeat them with other
   * settings. A test accepts an empty directory. Its name is CLASS.METHOD[VARIANT].
   */
  public static Map<String, ThrowingConsumer<Path>> of(Class<?> outer) {
    Map<String, ThrowingConsumer<Path>> tests = new TreeMap<>();
    List<Class<?>> types =
        Stream.concat(Stream.of(outer), Stream.of(outer.getDeclaredClasses()))
            .filter(outer::isAssignableFrom)
            .toList();
    for (Method method : outer.getMethods()) {
      List<Variant> seen = new ArrayList<>();
      for (Class<?> type : types) {
        for (ClusterTest annotation : annotations(method)) {
          Variant variant = variant(type, annotation);
          if (!seen.contains(variant)) {
            seen.add(variant);
            tests.put(
                "%s.%s[%d]".formatted(outer.getSimpleName(), method.getName(), seen.size()),
                directory -> run(type, method, variant, directory));
          }
        }
      }
    }
    return tests;
  }

  private static List<ClusterTest> annotations(Method method) {
    ClusterTests several = method.getAnnotation(ClusterTests.class);
    return several != null
        ? List.of(several.value())
        : Stream.ofNullable(method.getAnnotation(ClusterTest.class)).toList();
  }

  private static Variant variant(Class<?> type, ClusterTest test) {
    ClusterTestDefaults defaults = type.getAnnotation(ClusterTestDefaults.class);
    Map<String, String> settings = new HashMap<>(DEFAULTS);
    if (type.getSimpleName().equals("ConsumerProtocolMigrationTest")) {
      // These tests assume that they finish within one assignment interval.
      settings.put("group.consumer.assignment.interval.ms", "15000");
    }
    for (ClusterConfigProperty[] properties :
        List.of(defaults.serverProperties(), test.serverProperties())) {
      Stream.of(properties).forEach(property -> settings.put(property.key(), property.value()));
    }
    settings.remove(PERSISTER);
    return new Variant(
        test.brokers() == 0 ? defaults.brokers() : test.brokers(),
        settings,
        Stream.of(test.features())
            .collect(Collectors.toMap(it -> it.feature().featureName(), ClusterFeature::version)));
  }

  private static void run(Class<?> type, Method test, Variant variant, Path directory)
      throws Throwable {
    try (var cluster = new RequestTestCluster(directory, variant.settings())) {
      Object instance =
          type.getConstructor(ClusterInstance.class)
              .newInstance(cluster.start(variant.nodes(), variant.features()));
      try {
        test.invoke(instance);
      } finally {
        for (Method method : type.getMethods()) {
          if (method.isAnnotationPresent(AfterEach.class)) {
            method.invoke(instance);
          }
        }
      }
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
