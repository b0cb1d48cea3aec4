package io.milena.testing.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** Operations on temporary directories, and on cache directories that several JVMs share. */
public final class Directories {

  /** Writes a file or a directory. */
  @FunctionalInterface
  public interface Creator {
    void create(Path path) throws IOException, InterruptedException;
  }

  private Directories() {}

  /** Returns a file name that identifies a description of some content. */
  public static String key(String description) {
    return UUID.nameUUIDFromBytes(description.getBytes(UTF_8)).toString().replace("-", "");
  }

  /**
   * Creates a file or a directory unless it exists. It appears only when it is complete, and
   * concurrent JVMs wait for the one that creates it.
   */
  public static synchronized void createOnce(Path target, Creator creator)
      throws IOException, InterruptedException {
    if (Files.exists(target)) {
      return;
    }
    Path parent = Files.createDirectories(target.getParent());
    Path partial = parent.resolve("partial");
    try (FileChannel lock = FileChannel.open(parent.resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      if (!Files.exists(target)) {
        delete(partial); // A JVM that was killed leaves it behind.
        creator.create(partial);
        Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
      }
    }
  }

  /** Returns the entries of a directory, sorted by name. */
  public static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    }
  }

  /** Deletes a file or a directory with its contents, if it exists. */
  public static void delete(Path root) throws IOException {
    if (Files.exists(root)) {
      try (Stream<Path> files = Files.walk(root)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.deleteIfExists(file);
        }
      }
    }
  }
}
