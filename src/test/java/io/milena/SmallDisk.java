package io.milena;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/** A small dedicated file system that can be filled completely and freed again. */
public final class SmallDisk implements AutoCloseable {

  private final Path root;

  private SmallDisk(Path root) {
    this.root = root;
  }

  /**
   * Creates a directory and mounts a file system on it.
   *
   * @param size the size, such as 16m
   * @return the disk, or empty if mounting is not permitted
   */
  public static Optional<SmallDisk> mount(Path root, String size) throws Exception {
    Files.createDirectories(root);
    return run("mount", "-t", "tmpfs", "-o", "size=" + size, "tmpfs", root.toString()) == 0
        ? Optional.of(new SmallDisk(root))
        : Optional.empty();
  }

  /** Makes the file system visible at another directory too, until the result is closed. */
  public SmallDisk bindTo(Path directory) throws Exception {
    Files.createDirectories(directory);
    if (run("mount", "--bind", root.toString(), directory.toString()) != 0) {
      throw new IOException("cannot mount " + root + " at " + directory);
    }
    return new SmallDisk(directory);
  }

  private static int run(String... command) throws Exception {
    try {
      return new ProcessBuilder(command)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .start()
          .waitFor();
    } catch (IOException noSuchCommand) {
      return -1;
    }
  }

  public Path root() {
    return root;
  }

  /** Fills all remaining space. */
  public void fill() throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(4096);
    try (FileChannel channel =
        FileChannel.open(ballast(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      while (true) {
        bytes.clear();
        channel.write(bytes);
      }
    } catch (IOException full) {
      if (!String.valueOf(full.getMessage()).contains("No space")) {
        throw full;
      }
    }
  }

  /** Frees the space that {@link #fill} used. */
  public void free() throws IOException {
    // A process that is being started may have inherited the file, so only truncation is immediate.
    if (Files.exists(ballast())) {
      Files.write(ballast(), new byte[0]);
      Files.delete(ballast());
    }
  }

  private Path ballast() {
    return root.resolve("ballast");
  }

  @Override
  public void close() throws Exception {
    run("umount", "-l", root.toString());
  }
}
