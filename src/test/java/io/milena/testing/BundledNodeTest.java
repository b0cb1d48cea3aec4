package io.milena.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BundledNodeTest {
  @TempDir Path libraries;
  @TempDir Path cache;

  private Path unpack(String content, Path target) throws Exception {
    Path file = Files.createTempFile(libraries, "library", ".jar");
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file))) {
      jar.putNextEntry(new JarEntry("io/milena/testing/Other.class"));
      jar.putNextEntry(new JarEntry("META-INF/milena/node/lib/a.jar"));
      jar.write(content.getBytes(UTF_8));
    }
    try (JarFile library = new JarFile(file.toFile())) {
      return BundledNode.unpack(library, target);
    }
  }

  @Test
  void unpacksEachContentOnce() throws Exception {
    Path first = unpack("one", cache);
    assertThat(first.toFile().list()).containsExactly("lib");
    Files.writeString(first.resolve("lib/a.jar"), "marked");

    assertThat(unpack("one", cache).resolve("lib/a.jar")).hasContent("marked");
    assertThat(unpack("two", cache).resolve("lib/a.jar")).hasContent("two");
  }

  @Test
  void discardsWhatAKilledJvmHasUnpacked() throws Exception {
    Files.createFile(Files.createDirectories(cache.resolve("partial/lib")).resolve("other.jar"));
    assertThat(unpack("one", cache).resolve("lib").toFile().list()).containsExactly("a.jar");
  }

  @Test
  void deletesOnlyVersionsThatHaveLongBeenUnused() throws Exception {
    Path unused = unpack("one", cache);
    Path used = unpack("two", cache);
    Path foreign = Files.createDirectory(cache.resolve("node-1"));
    for (Path old : new Path[] {unused, used, foreign}) {
      Files.setLastModifiedTime(old, FileTime.fromMillis(0));
    }
    unpack("two", cache);
    unpack("three", cache);

    assertThat(unused).doesNotExist();
    assertThat(used).exists();
    assertThat(foreign).exists();
  }

  @Test
  void explainsHowToChooseAnotherDirectory() throws Exception {
    Path file = Files.createFile(cache.resolve("file"));
    assertThatThrownBy(() -> unpack("one", file)).hasMessageContaining("MILENA_TESTING_CACHE");
  }
}
