package io.milena.node.disks;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.command.MetadataCommand.RegistrationHistory;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the {@link RegistrationHistory} of a data directory. The first line is the node epoch, and
 * each further line is an incarnation that has tried to register since.
 */
final class RegistrationFile {

  private static final Logger LOG = LoggerFactory.getLogger(RegistrationFile.class);

  private final Path file;

  RegistrationFile(Path dataDirectory) {
    file = dataDirectory.resolve("registration");
  }

  /**
   * Records an attempt to register. The quorum may commit it even if this process does not live to
   * see the response.
   *
   * @return the history before this attempt, or null if the directory has none
   */
  @Nullable RegistrationHistory beginAttempt(Uuid incarnation) {
    try {
      List<String> lines = new ArrayList<>(Files.readAllLines(file));
      var history =
          new RegistrationHistory(
              Long.parseLong(lines.isEmpty() ? "" : lines.getFirst()),
              lines.stream().skip(1).map(Uuid::fromString).toList());
      lines.add(incarnation.toString());
      write(String.join("\n", lines));
      return history;
    } catch (NoSuchFileException _) {
      return null;
    } catch (IOException | IllegalArgumentException failure) {
      throw new StartupException(
          "cannot read %s (%s): delete it, unless this data directory was restored from a backup"
              .formatted(file, failure),
          failure);
    }
  }

  /** Records a completed registration, which supersedes all earlier attempts. */
  void complete(long nodeEpoch) {
    write(Long.toString(nodeEpoch));
  }

  /** A node must start on a full disk. It then has no history, rather than an outdated one. */
  private void write(String text) {
    try {
      AtomicFileWriter.write(file, text + "\n");
    } catch (IOException failure) {
      LOG.warn("Cannot write {}: {}", file, failure.toString());
      var _ = file.toFile().delete();
    }
  }
}
