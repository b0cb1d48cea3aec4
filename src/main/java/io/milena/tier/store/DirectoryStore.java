package io.milena.tier.store;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Stores each object as a file. All nodes must see the same directory. */
record DirectoryStore(Path root) implements ObjectStore {
  private static final int COPY_BYTES = 128 * 1024;

  /** Each page reads the whole directory again, so pages are larger than those of S3. */
  static final int PAGE_NAMES = 10_000;

  @Override
  public void put(String key, Content content) throws IOException {
    Path file = root.resolve(key).toAbsolutePath();
    Path directory = Objects.requireNonNull(file.getParent());
    createDurably(directory);
    // The name keeps the key as its prefix, so that a sweep removes what a crash leaves behind.
    Path temporary = Files.createTempFile(directory, file.getFileName() + ".", ".tmp");
    try {
      try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
        content.writeTo(Channels.newOutputStream(channel));
        channel.force(true);
      }
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    AtomicFileWriter.syncDirectory(directory);
  }

  private static void createDurably(Path directory) throws IOException {
    Path parent = directory.getParent();
    if (parent != null && !Files.isDirectory(directory)) {
      createDurably(parent);
      Files.createDirectories(directory);
      AtomicFileWriter.syncDirectory(parent);
    }
  }

  @Override
  public void get(String key, long position, long length, OutputStream target) throws IOException {
    try (FileChannel channel = FileChannel.open(root.resolve(key))) {
      long end = length == TO_END ? channel.size() : position + length;
      ByteBuffer buffer = ByteBuffer.allocate(Math.clamp(end - position, 1, COPY_BYTES));
      for (long at = position;
          at < end
              && channel.read(buffer.clear().limit((int) Math.min(buffer.capacity(), end - at)), at)
                  > 0;
          at += buffer.position()) {
        target.write(buffer.array(), 0, buffer.position());
      }
    }
  }

  @Override
  public long storedMs(String key) throws IOException {
    return Files.getLastModifiedTime(root.resolve(key)).toMillis();
  }

  @Override
  public Page list(String directory, boolean isRecursive, @Nullable String token)
      throws IOException {
    SortedMap<String, Long> sizes = new TreeMap<>();
    String next =
        collect(root.resolve(directory), "", token == null ? "" : token, isRecursive, sizes);
    return new Page(sizes, next);
  }

  /**
   * Adds the entries of a directory to a page.
   *
   * @param prefix the path of the directory within the listing
   * @param from the path within the directory at which to start
   * @return the path within the listing at which the next page starts, or null at the end
   */
  private static @Nullable String collect(
      Path directory, String prefix, String from, boolean isRecursive, Map<String, Long> sizes)
      throws IOException {
    String[] start = from.split("/", 2);
    int visited = 0;
    for (String name : firstNames(directory, start[0])) {
      if (sizes.size() >= PAGE_NAMES || ++visited > PAGE_NAMES) {
        return prefix + name;
      }
      Path entry = directory.resolve(name);
      if (!Files.isDirectory(entry)) {
        try {
          sizes.put(prefix + name, Files.size(entry));
        } catch (NoSuchFileException _) {
          // It was renamed or deleted during the listing.
        }
      } else if (isRecursive) {
        String within = start.length > 1 && name.equals(start[0]) ? start[1] : "";
        String next = collect(entry, prefix + name + "/", within, true, sizes);
        if (next != null) {
          return next;
        }
      } else {
        sizes.put(name + "/", 0L);
      }
    }
    return null;
  }

  /** Returns the first names from a given one on, at most one more than a page has. */
  private static SortedSet<String> firstNames(Path directory, String first) throws IOException {
    SortedSet<String> names = new TreeSet<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        String name = entry.getFileName().toString();
        if (name.compareTo(first) >= 0 && names.add(name) && names.size() > PAGE_NAMES + 1) {
          names.removeLast();
        }
      }
    } catch (NoSuchFileException _) {
      // The directory has no objects.
    }
    return names;
  }

  @Override
  public boolean isMounted(String directory) {
    return Files.isDirectory(root.resolve(directory));
  }

  @Override
  public void delete(String key) throws IOException {
    Files.deleteIfExists(root.resolve(key));
    Path parent = Path.of(key).getParent();
    if (parent != null) {
      try {
        Files.deleteIfExists(root.resolve(parent));
      } catch (DirectoryNotEmptyException _) {
        // As in S3, a directory disappears only with its last object.
      }
    }
  }
}
