package io.milena.common.files;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.milena.common.Clock;
import io.milena.common.threads.Threads;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Limits the file to which the output of a background process is appended. The JVM writes to it
 * through an inherited descriptor, so it cannot be renamed. Instead, its end is copied to {@code
 * FILE.1} and it is emptied. A line that is written between those steps is lost.
 *
 * <p>It must use no library, because the supervisor of a service has none.
 */
public final class OutputCap {

  private static final long BYTES_MAX = 10 << 20;
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private OutputCap() {}

  /** Checks the file now and then, for as long as this process runs. The file need not exist. */
  public static void keep(Path file, Clock clock) {
    Threads.platform("output-cap")
        .start(() -> {
          do {
            apply(file, BYTES_MAX);
          } while (clock.sleep(INTERVAL));
        });
  }

  static void apply(Path file, long bytesMax) {
    if (file.toFile().length() <= bytesMax) {
      return;
    }
    try (FileChannel output = FileChannel.open(file, READ, WRITE)) {
      try (FileChannel copy =
          FileChannel.open(Path.of(file + ".1"), CREATE, WRITE, TRUNCATE_EXISTING)) {
        output.transferTo(Math.max(0, output.size() - bytesMax), Long.MAX_VALUE, copy);
      } finally {
        output.truncate(0);
      }
    } catch (IOException _) {
      // A message would go to the same file. On a full disk, only the copy has failed.
    }
  }
}
