package io.milena.common.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the content of a file atomically, so that a reader finds either the old or the new
 * content.
 *
 * <p>The content is written to a sibling named {@code NAME.tmp}, which is then renamed. Except for
 * {@link #writeWithoutSync}, every method syncs the file and its directory, so the new content
 * survives a power failure once the method returns. The methods block, and only one thread may
 * write a given file at a time.
 */
public final class AtomicFileWriter {

  /** The suffix of the temporary file, which a crash can leave behind. */
  public static final String TEMPORARY_SUFFIX = ".tmp";

  private AtomicFileWriter() {}

  /** Durably replaces a file with text in UTF-8. The process's umask determines its permissions. */
  public static void write(Path file, String text) throws IOException {
    write(file, text.getBytes(UTF_8));
  }

  /** Durably replaces a file with the given bytes. */
  public static void write(Path file, byte[] content) throws IOException {
    replace(file, content, true);
  }

  /** Durably replaces a file that holds a secret. Only its owner can read it, at any time. */
  public static void writeSecret(Path file, String text) throws IOException {
    writeSecret(file, text.getBytes(UTF_8));
  }

  /** Like {@link #writeSecret(Path, String)}, for bytes. */
  public static void writeSecret(Path file, byte[] content) throws IOException {
    replace(file, content, true, permissions(file, "rw-------"));
  }

  /**
   * Replaces a file without syncing it. The new content survives a crash of the process, but a
   * power failure can leave the old content or an empty file. Use this method only for a file that
   * describes the running process or that the caller syncs later.
   */
  public static void writeWithoutSync(Path file, String text) throws IOException {
    replace(file, text.getBytes(UTF_8), false);
  }

  /**
   * Makes the creation, renaming and deletion of a directory's entries durable. Does nothing if the
   * directory is null or no longer exists.
   */
  public static void syncDirectory(@Nullable Path directory) throws IOException {
    if (directory == null) {
      return;
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    } catch (NoSuchFileException deletedConcurrently) {
      // A deleted directory has no entries to sync.
    }
  }

  /**
   * Returns the attributes that create a file or directory with the given POSIX permissions, or no
   * attributes if its file system does not support them.
   */
  public static FileAttribute<?>[] permissions(Path path, String permissions) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }

  private static void replace(
      Path file, byte[] content, boolean sync, FileAttribute<?>... attributes) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + TEMPORARY_SUFFIX);
    // A leftover of a crash is not reused, because it would keep its old permissions.
    Files.deleteIfExists(temporary);
    var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try {
      try (FileChannel channel = FileChannel.open(temporary, options, attributes)) {
        ByteBuffer remaining = ByteBuffer.wrap(content);
        while (remaining.hasRemaining()) {
          channel.write(remaining);
        }
        if (sync) {
          channel.force(true);
        }
      }
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException failure) {
      try {
        Files.deleteIfExists(temporary);
      } catch (IOException cleanupFailure) {
        failure.addSuppressed(cleanupFailure);
      }
      throw failure;
    }
    if (sync) {
      syncDirectory(file.toAbsolutePath().getParent());
    }
  }
}
