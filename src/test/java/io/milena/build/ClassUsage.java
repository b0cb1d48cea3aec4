package io.milena.build;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Determines from class files whether a test class uses certain classes, either directly or through
 * other classes in the test sources. This class is not thread-safe.
 */
public final class ClassUsage {

  private final Set<String> targets;
  private final Path testClasses = locateTestClasses();
  private final Map<String, List<String>> references = new HashMap<>();

  /**
   * @param targets the internal names of the classes to look for, such as {@code io/milena/Seeds}
   */
  public ClassUsage(String... targets) {
    this.targets = Set.of(targets);
  }

  /** Returns whether a test class uses one of the targets. */
  public boolean isUsedBy(Class<?> testClass) {
    return reachesTarget(testClass.getName().replace('.', '/'), new HashSet<>());
  }

  private boolean reachesTarget(String className, Set<String> visited) {
    if (targets.contains(className)) {
      return true;
    }
    return visited.add(className)
        && references.computeIfAbsent(className, this::readReferences).stream()
            .anyMatch(referenced -> reachesTarget(referenced, visited));
  }

  /** Returns the classes that a test class refers to, or nothing for any other class. */
  private List<String> readReferences(String className) {
    Path file = testClasses.resolve(className + ".class");
    if (!Files.exists(file)) {
      return List.of();
    }
    List<String> referenced = new ArrayList<>();
    try {
      for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
        if (entry instanceof ClassEntry type) {
          referenced.add(type.asInternalName());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return referenced;
  }

  private static Path locateTestClasses() {
    try {
      return Path.of(ClassUsage.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }
}
