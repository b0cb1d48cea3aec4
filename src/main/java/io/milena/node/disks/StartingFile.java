package io.milena.node.disks;

import io.milena.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code DIR/milena.starting}: what a node is doing whose start takes a while, a {@code key=value}
 * a line. By it {@code bin/milena} knows whether to wait; a quick start has none.
 *
 * <pre>
 *   pid=4711
 *   awaits=itself            or others: it cannot serve before other nodes run
 *   doing=opening the partition logs: 4000 of 20000
 * </pre>
 */
public final class StartingFile {

  private static final Logger LOG = LoggerFactory.getLogger(StartingFile.class);

  /** In the data directory. */
  public static final String NAME = "milena.starting";

  /** Who has to do something before the node serves. */
  public enum Awaits {
    /** The node: it will serve once it is through. */
    ITSELF,
    /** Other nodes, which may not have been started. */
    OTHERS
  }

  private final Path directory;
  private boolean hasEnded;

  /**
   * Of one start.
   *
   * @param directory the node's data directory
   */
  public StartingFile(Path directory) {
    this.directory = directory;
  }

  /**
   * Says it in place of what was said before; nothing once the start has ended. A start goes on
   * where that fails. Any thread.
   *
   * @param doing for people, on one line
   */
  public synchronized void write(Awaits awaits, String doing) {
    if (hasEnded) {
      return;
    }
    Path file = directory.resolve(NAME);
    try {
      AtomicFileWriter.writeWithoutSync(
          file,
          "pid=%d\nawaits=%s\ndoing=%s\n"
              .formatted(
                  ProcessHandle.current().pid(),
                  awaits == Awaits.ITSELF ? "itself" : "others",
                  doing.replace('\n', ' ')));
    } catch (IOException failure) {
      LOG.debug("{} cannot be written: {}", file, failure.toString());
    }
  }

  /** The start has ended, in whatever way. */
  public synchronized void end() {
    hasEnded = true;
    try {
      Files.deleteIfExists(directory.resolve(NAME));
    } catch (IOException failure) {
      LOG.debug("{} cannot be removed from {}: {}", NAME, directory, failure.toString());
    }
  }
}
