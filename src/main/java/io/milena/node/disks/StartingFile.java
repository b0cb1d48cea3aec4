package io.milena.node.disks;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code DIR/milena.starting}, which reports the progress of a slow startup as {@code
 * key=value} lines. {@code milena start} reads it to decide whether to keep waiting. A fast startup
 * does not write it.
 *
 * <pre>
 * pid=4711
 * awaits=itself            or "others" if the node cannot serve until other nodes run
 * doing=opening the partition logs: 4000 of 20000
 * </pre>
 */
public final class StartingFile {

  private static final Logger LOG = LoggerFactory.getLogger(StartingFile.class);

  /** The name of the file in the data directory. */
  public static final String NAME = "milena.starting";

  /** What the startup is waiting for. */
  public enum Awaits {
    /** The node's own work. It will become ready without intervention. */
    ITSELF,
    /** Other nodes, which may not have been started. */
    OTHERS
  }

  private final Path directory;
  private boolean hasEnded;

  /**
   * Creates the progress file for one startup.
   *
   * @param directory the node's data directory
   */
  public StartingFile(Path directory) {
    this.directory = directory;
  }

  /**
   * Replaces the reported status, unless the startup has ended. A failure to write does not affect
   * the startup. May be called from any thread.
   *
   * @param description a human-readable, single-line description of the current step
   */
  public synchronized void write(Awaits awaits, String description) {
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
                  description.replace('\n', ' ')));
    } catch (IOException failure) {
      LOG.debug("Cannot write {}: {}", file, failure.toString());
    }
  }

  /** Deletes the file after the startup has succeeded or failed. */
  public synchronized void end() {
    hasEnded = true;
    try {
      Files.deleteIfExists(directory.resolve(NAME));
    } catch (IOException failure) {
      LOG.debug("Cannot delete {} from {}: {}", NAME, directory, failure.toString());
    }
  }
}
