package io.milena.node.disks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.command.MetadataCommand.RegistrationHistory;
import io.milena.storage.DirectoryOwnership;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code node} of a data directory, or {@code meta.properties} of a log directory. Both
 * hold the directory's {@link Owner} in the properties that Kafka's tools read, and its {@link
 * RegistrationHistory}, which reveals an old copy. The first line is a checksum of the others.
 *
 * <p>A missing or corrupt file has no properties. Changes stay in memory until they are saved. This
 * class is not thread-safe.
 */
final class StateFile {

  private static final Logger LOG = LoggerFactory.getLogger(StateFile.class);

  /** The node epoch, followed by the incarnations that have tried to register since. */
  private static final String REGISTRATION = "registration";

  private final Path directory;
  private final Path path;
  private final Properties properties = new Properties();

  /** The text on disk, which is empty if the file is missing. */
  private String stored;

  StateFile(Path directory, String name) throws IOException {
    this.directory = directory.toAbsolutePath().normalize();
    path = directory.resolve(name);
    try {
      stored = new String(Files.readAllBytes(path), UTF_8);
    } catch (NoSuchFileException _) {
      stored = "";
    }
    String body = stored.substring(stored.indexOf('\n') + 1);
    if (stored.equals(withChecksum(body))) {
      properties.load(new StringReader(body));
    }
  }

  Path path() {
    return path;
  }

  Optional<String> get(String key) {
    return Optional.ofNullable(properties.getProperty(key));
  }

  void set(String key, String value) {
    properties.setProperty(key, value);
  }

  /** Returns the owner, or empty if the file is missing or corrupt. */
  Optional<Owner> owner() {
    return get("cluster.id")
        .map(clusterId ->
            new Owner(
                clusterId,
                Integer.parseInt(get("node.id").orElseThrow()),
                Uuid.fromString(get("directory.id").orElseThrow())));
  }

  void setOwner(Owner owner) {
    set("version", "1");
    set("cluster.id", owner.clusterId());
    set("node.id", Integer.toString(owner.nodeId()));
    set("directory.id", owner.directoryId().toString());
  }

  /** Records a completed registration, which supersedes all earlier attempts. */
  void setNodeEpoch(long nodeEpoch) {
    set(REGISTRATION, Long.toString(nodeEpoch));
  }

  /** Makes the quorum treat the directory as an old copy, because its history is lost. */
  void assumeOldCopy() {
    setNodeEpoch(-1);
  }

  /**
   * Saves an attempt to register.
   *
   * @return the history before this attempt, or empty if the directory is new
   */
  Optional<RegistrationHistory> addAttempt(Uuid incarnation) {
    Optional<String> before = get(REGISTRATION);
    before.ifPresent(text -> set(REGISTRATION, text + " " + incarnation));
    trySave();
    return before.map(text -> {
      String[] words = text.split(" ", -1);
      List<Uuid> attempts = Stream.of(words).skip(1).map(Uuid::fromString).toList();
      return new RegistrationHistory(Long.parseLong(words[0]), attempts);
    });
  }

  /** Returns the properties whose keys consist of the prefix and a path, by absolute path. */
  Map<Path, String> paths(String prefix) {
    Map<Path, String> values = new TreeMap<>();
    for (String key : properties.stringPropertyNames()) {
      if (key.startsWith(prefix)) {
        values.put(directory.resolve(key.substring(prefix.length())), get(key).orElseThrow());
      }
    }
    return values;
  }

  /** Replaces the {@link #paths}. Those inside the directory are relative, so it can be moved. */
  void setPaths(String prefix, Collection<Path> paths, Function<Path, String> value) {
    properties.keySet().removeIf(key -> key.toString().startsWith(prefix));
    for (Path each : paths) {
      set(
          prefix + (each.startsWith(directory) ? directory.relativize(each) : each),
          value.apply(each));
    }
  }

  /** Durably replaces the file, unless it is unchanged. */
  void save() throws IOException {
    StringWriter lines = new StringWriter();
    properties.store(lines, null);
    // The first line is a comment with the current time.
    String text = withChecksum(lines.toString().lines().skip(1).collect(joining("\n", "", "\n")));
    if (!text.equals(stored)) {
      AtomicFileWriter.writeSecret(path, text);
      stored = text;
    }
  }

  /** Like {@link #save}, but only logs a failure, because a node must start on a full disk. */
  void trySave() {
    try {
      save();
    } catch (IOException failure) {
      LOG.warn(
          "Cannot write {}, so the next start may treat this node's logs as an old copy until they"
              + " have caught up; check the disk and its free space: {}",
          path,
          failure.toString());
    }
  }

  static String checksum(String text) {
    var crc = new CRC32C();
    crc.update(text.getBytes(UTF_8));
    return "%08x".formatted(crc.getValue());
  }

  private static String withChecksum(String body) {
    return DirectoryOwnership.CHECKSUM_PREFIX + checksum(body) + "\n" + body;
  }
}
