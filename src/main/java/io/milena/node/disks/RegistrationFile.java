package io.milena.node.disks;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.command.MetadataCommand.RegistrationHistory;
import io.milena.replication.actor.LogDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the {@link RegistrationHistory} in the data directory and in each log directory, so that
 * an old copy of any of them is recognized. The first line of a file is the node epoch, and each
 * further line is an incarnation that has tried to register since.
 */
public final class RegistrationFile {

  private static final Logger LOG = LoggerFactory.getLogger(RegistrationFile.class);

  private static final String NAME = "registration";

  /** The history of a directory that must be assumed to be an old copy. */
  private static final RegistrationHistory OUTDATED = new RegistrationHistory(-1, List.of());

  private final Path ofData;
  private final List<Path> ofLogs;

  public RegistrationFile(Path dataDirectory, LogDirectories logDirectories) {
    ofData = dataDirectory.resolve(NAME);
    ofLogs =
        logDirectories.usable().stream()
            .map(directory -> directory.path().resolve(NAME))
            .filter(file -> !file.equals(ofData))
            .toList();
  }

  /**
   * Records an attempt to register. The quorum may commit it even if this process does not live to
   * see the response.
   *
   * @return the history before this attempt, or null if no directory has one
   */
  public @Nullable RegistrationHistory beginAttempt(Uuid incarnation) {
    RegistrationHistory data = beginAttempt(ofData, incarnation);
    RegistrationHistory logs =
        ofLogs.stream()
            .flatMap(file -> Stream.ofNullable(beginAttempt(file, incarnation)))
            .min(
                Comparator.comparingLong(RegistrationHistory::nodeEpoch)
                    .thenComparingInt(history -> history.attempts().size()))
            .orElse(null);
    if (data == null) {
      return logs == null ? null : new RegistrationHistory(Long.MAX_VALUE, List.of(), logs);
    }
    return new RegistrationHistory(data.nodeEpoch(), data.attempts(), logs);
  }

  private static @Nullable RegistrationHistory beginAttempt(Path file, Uuid incarnation) {
    try {
      List<String> lines = new ArrayList<>(Files.readAllLines(file));
      var history =
          new RegistrationHistory(
              Long.parseLong(lines.isEmpty() ? "" : lines.getFirst()),
              lines.stream().skip(1).map(Uuid::fromString).toList());
      lines.add(incarnation.toString());
      write(file, String.join("\n", lines));
      return history;
    } catch (NoSuchFileException _) {
      return null;
    } catch (IOException | IllegalArgumentException failure) {
      LOG.warn(
          "Cannot read {}, so this node's logs are treated as an old copy until they have caught"
              + " up; check the disk: {}",
          file,
          failure.toString());
      return OUTDATED;
    }
  }

  /** Records a completed registration, which supersedes all earlier attempts. */
  public void complete(long nodeEpoch) {
    write(ofData, Long.toString(nodeEpoch));
    ofLogs.forEach(file -> write(file, Long.toString(nodeEpoch)));
  }

  /** A node must start on a full disk. It then has no history, rather than an outdated one. */
  private static void write(Path file, String text) {
    try {
      AtomicFileWriter.write(file, text + "\n");
    } catch (IOException failure) {
      LOG.warn("Cannot write {}: {}", file, failure.toString());
      try {
        Files.deleteIfExists(file);
      } catch (IOException alsoFailed) {
        LOG.warn("Cannot delete {}: {}", file, alsoFailed.toString());
      }
    }
  }
}
