package io.milena.node.launch;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * Copies the classes of a library that was compiled for Java 5, and adds their stack maps. A
 * startup cache of JDK 25 omits classes without those, and the classes that refer to them.
 */
final class CacheableJar {

  private static final ClassTransform UPGRADE =
      ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
          .andThen(
              ClassTransform.endHandler(
                  type -> type.with(ClassFileVersion.of(ClassFile.JAVA_7_VERSION, 0))));

  private CacheableJar() {}

  /** Writes the copy of a jar that is on the class path. */
  static void write(Path original, Path copy) throws IOException {
    ClassFile classes =
        ClassFile.of(
            ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofClassLoading(ClassLoader.getSystemClassLoader())));
    try (var in = new ZipInputStream(Files.newInputStream(original));
        var out = new ZipOutputStream(Files.newOutputStream(copy))) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        if (entry.getName().endsWith(".class") && !entry.getName().startsWith("META-INF/")) {
          out.putNextEntry(new ZipEntry(entry.getName()));
          out.write(classes.transformClass(classes.parse(in.readAllBytes()), UPGRADE));
        }
      }
    }
  }
}
