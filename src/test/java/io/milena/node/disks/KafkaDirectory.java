package io.milena.node.disks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Creates the files that a stopped Apache Kafka 4.4 broker leaves, and detects changes to them. */
public final class KafkaDirectory {

  static final String CLUSTER_ID = "cFCa_5Mp7M72bTIjAiLnNw";

  private KafkaDirectory() {}

  /** Creates the broker's log directory and returns it. */
  static Path create(Path directory) throws IOException {
    for (String name : List.of("orders-0", "__cluster_metadata-0")) {
      Path log = Files.createDirectories(directory.resolve(name));
      Files.writeString(log.resolve("00000000000000000000.log"), "records");
      Files.writeString(log.resolve("leader-epoch-checkpoint"), "0\n1\n0 0\n");
      Files.writeString(
          log.resolve("partition.metadata"), "version: 0\ntopic_id: K06VHM8Up4qMa8LUsXHhRA");
    }
    Files.writeString(directory.resolve("__cluster_metadata-0/quorum-state"), "{}");
    Files.writeString(directory.resolve("recovery-point-offset-checkpoint"), "0\n0\n");
    Files.writeString(
        directory.resolve("meta.properties"),
        "#\ncluster.id=%s\ndirectory.id=K06VHM8Up4qMa8LUsXHhRA\nnode.id=1\nversion=1\n"
            .formatted(CLUSTER_ID));
    return directory;
  }

  /** Returns the modification time, permissions and content of everything in a directory tree. */
  public static Map<Path, String> fingerprint(Path root) throws IOException {
    Map<Path, String> state = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.toList()) {
        state.put(
            path,
            Files.getLastModifiedTime(path)
                + PosixFilePermissions.toString(Files.getPosixFilePermissions(path))
                + (Files.isRegularFile(path)
                    ? Files.readString(path, StandardCharsets.ISO_8859_1)
                    : ""));
      }
    }
    return state;
  }
}
