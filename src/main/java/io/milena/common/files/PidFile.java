package io.milena.common.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * A file with the ID of a process, which locks the file for as long as it runs. The operating
 * system releases the lock when the process dies, so a stale ID is never mistaken for a live one.
 *
 * <p>The process holds two locks. The first excludes other owners. It takes the second after it has
 * written its ID, and readers test only that one. A reader therefore neither sees the previous ID
 * nor makes {@link #acquire} fail.
 */
public record PidFile(Path path) {

  private static final long OWNED_POSITION = 0;
  private static final long WRITTEN_POSITION = 1;

  /** Keeps the channels reachable, because closing one would release its locks. */
  private static final List<FileChannel> HELD = new ArrayList<>();

  /** Makes this process the owner until it exits. Returns false if another process is the owner. */
  public boolean acquire() throws IOException {
    synchronized (HELD) {
      FileChannel file = FileChannel.open(path, CREATE, WRITE);
      if (file.tryLock(OWNED_POSITION, 1, /* shared= */ false) == null) {
        file.close();
        return false;
      }
      HELD.add(file);
      file.truncate(0).write(UTF_8.encode(Long.toString(ProcessHandle.current().pid()) + "\n"));
      var _ = file.lock(WRITTEN_POSITION, 1, /* shared= */ false);
      return true;
    }
  }

  /** Returns the ID of the owner, if there is one. The owner itself must not call this method. */
  public OptionalLong owner() throws IOException {
    synchronized (HELD) { // The JVM rejects overlapping locks, even if they are shared.
      try (FileChannel file = FileChannel.open(path)) {
        return file.tryLock(WRITTEN_POSITION, 1, /* shared= */ true) == null
            ? Files.readString(path).lines().mapToLong(Long::parseLong).findFirst()
            : OptionalLong.empty();
      } catch (NoSuchFileException _) {
        return OptionalLong.empty();
      }
    }
  }
}
