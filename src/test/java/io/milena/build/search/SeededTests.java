package io.milena.build.search;

import io.milena.Seeded;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.commons.support.ReflectionSupport;

/** Lists the tests that are {@link Seeded}, for {@code bin/test --seeded}. */
public final class SeededTests {

  private SeededTests() {}

  /** Prints one name per line, in the form that {@code bin/test} accepts. */
  public static void main(String[] arguments) {
    testClasses().stream().flatMap(SeededTests::namesIn).sorted().forEach(System.out::println);
  }

  /** Returns the classes that Maven would run, whatever their tags are. */
  static List<Class<?>> testClasses() {
    return ReflectionSupport.findAllClassesInClasspathRoot(
        Path.of("target/test-classes").toUri(),
        _ -> true,
        name -> name.matches("[\\w.]+(Test|IT)"));
  }

  static Stream<String> namesIn(Class<?> type) {
    return type.isAnnotationPresent(Seeded.class)
        ? Stream.of(type.getSimpleName())
        : Stream.of(type.getDeclaredMethods())
            .filter(method -> method.isAnnotationPresent(Seeded.class))
            .map(method -> type.getSimpleName() + "#" + method.getName());
  }
}
