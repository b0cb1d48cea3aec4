package io.milena.node.joining;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.actor.RaftStorage;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.DisksFailedException;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A checksummed record of the identity in {@code meta.properties} and of the cluster secret, whose
 * own files have no checksum. Without it, one changed digit would make a node act as another one,
 * and a missing file would make it bootstrap a new cluster. The lines are the owner, the checksum
 * of the secret, and the checksum of those two lines.
 */
public final class IdentityFile {

  private static final Logger LOG = LoggerFactory.getLogger(IdentityFile.class);

  private static final Pattern OWNER =
      Pattern.compile("version=1 cluster.id=(\\S+) node.id=(\\d+) directory.id=(\\S+)");

  private static final String NO_SECRET = "none";

  private record Content(String owner, String secretChecksum) {
    String text() {
      String lines = owner + "\n" + secretChecksum + "\n";
      return lines + checksum(lines) + "\n";
    }
  }

  private final DataDirectory data;
  private final Path file;

  public IdentityFile(DataDirectory data) {
    this.data = data;
    this.file = data.root().resolve("identity");
  }

  /**
   * Writes {@code meta.properties} again if it is missing or corrupt, as it is when the volume of
   * the logs has been replaced. The intact file of another directory is left for {@link #verify}.
   */
  public void restoreOwner() throws IOException {
    Matcher recorded = OWNER.matcher(read().map(Content::owner).orElse(""));
    if (!recorded.matches()) {
      return;
    }
    var own =
        new LogDirectory.Meta(
            recorded.group(1),
            Integer.parseInt(recorded.group(2)),
            Uuid.fromString(recorded.group(3)));
    try {
      LogDirectory.Meta found = data.owner().orElse(null);
      if (found != null && (found.equals(own) || !isCorruptionOf(own, found))) {
        return;
      }
    } catch (LogFailedException unreadable) {
      if (unreadable.kind() != LogFailedException.Kind.CORRUPT) {
        throw unreadable;
      }
    }
    LOG.warn(
        "The file meta.properties in {} is missing or corrupt, and is written again from {}; check"
            + " the disk",
        data.root().resolve("partitions"),
        file);
    data.restoreOwner(own);
  }

  private static boolean isCorruptionOf(LogDirectory.Meta own, LogDirectory.Meta found) {
    return found.directoryId().equals(own.directoryId())
        || found.directoryId().equals(Uuid.ZERO_UUID)
        || (found.clusterId().equals(own.clusterId()) && found.nodeId() == own.nodeId());
  }

  /**
   * Fails if the data directory has lost or changed its identity.
   *
   * @param isSecretConfigured whether the stored secret is irrelevant
   */
  void verify(Optional<LogDirectory.Meta> owner, boolean isSecretConfigured) throws IOException {
    Optional<Content> recorded = read();
    Path properties = data.root().resolve("partitions").resolve("meta.properties");
    String remedy =
        recorded
            .map(content -> "give it these properties, one per line: " + content.owner())
            .orElse("restore it from a backup");
    if (owner.isEmpty()) {
      if (DataDirectory.hasServed(data.root())
          || Files.exists(data.root().resolve(RaftStorage.MARKER_FILE))) {
        throw new DisksFailedException(
            "%s is missing or unreadable, although this node has run before: %s. To replace the node instead, unregister it, and start it with an empty data directory and --join"
                .formatted(properties, remedy));
      }
      return;
    }
    if (recorded.isEmpty()) {
      return;
    }
    if (!recorded.get().owner().equals(describe(owner.get()))) {
      throw new DisksFailedException(
          "%s has changed since this node last ran, and now has %s. If it is corrupt, %s. If the change is intended, delete %s"
              .formatted(properties, describe(owner.get()), remedy, file));
    }
    String expected = recorded.get().secretChecksum();
    if (!isSecretConfigured && !expected.equals(NO_SECRET) && !expected.equals(secretChecksum())) {
      throw new DisksFailedException(
          "%s is missing or corrupt: copy it from another node of the cluster. If the change is intended, or if there is no other node, delete %s"
              .formatted(SecretFile.path(data.metadata()), file));
    }
  }

  /** Deletes the record before the identity changes, so that a crash cannot leave an old one. */
  void delete() throws IOException {
    if (Files.deleteIfExists(file)) {
      AtomicFileWriter.syncDirectory(data.root());
    }
  }

  /** Records the current identity. A failure is only logged, because the disk may be full. */
  public void record() {
    try {
      var current = new Content(describe(data.owner().orElseThrow()), secretChecksum());
      if (!read().equals(Optional.of(current))) {
        AtomicFileWriter.writeSecret(file, current.text());
      }
    } catch (IOException failure) {
      LOG.warn("Cannot write {}; the next start will retry: {}", file, failure.toString());
    }
  }

  /** Returns the content, or empty if the file is missing or corrupt. */
  private Optional<Content> read() throws IOException {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    String text = Files.readString(file, ISO_8859_1);
    String[] lines = text.split("\n", -1);
    return lines.length < 2
        ? Optional.empty()
        : Optional.of(new Content(lines[0], lines[1])).filter(read -> read.text().equals(text));
  }

  private String secretChecksum() throws IOException {
    return SecretFile.read(data.metadata()).map(IdentityFile::checksum).orElse(NO_SECRET);
  }

  private static String describe(LogDirectory.Meta owner) {
    return "version=1 cluster.id=%s node.id=%d directory.id=%s"
        .formatted(owner.clusterId(), owner.nodeId(), owner.directoryId());
  }

  private static String checksum(String text) {
    var crc = new CRC32C();
    crc.update(text.getBytes(ISO_8859_1));
    return Long.toHexString(crc.getValue());
  }
}
